#include "base/os/mounts.h"

#include "base/os/in_place.h"
#include "tests/unit/test.h"

using namespace covey;

TEST_CASE("the mount that a path stands on is the innermost") {
  const char* mounts =
      "22 1 179:2 / / rw,noatime shared:1 - ext4 /dev/root rw,errors=remount-ro\n"
      "36 22 8:1 / /mnt/my\\040disk rw,relatime shared:2 - btrfs /dev/sda1 ro,space_cache=v2\n"
      "37 36 8:2 / /mnt/my\\040disk/b ro,relatime - xfs /dev/sda2 rw\n";
  EXPECT(mount_in(mounts, "/mnt/my").type == "ext4");
  EXPECT(mount_in(mounts, "/mnt/my disk").type == "btrfs");
  EXPECT(mount_in(mounts, "/mnt/my disk/bb").source == "/dev/sda1");
  EXPECT(mount_in(mounts, "/mnt/my disk/bb").own_options == ",ro,space_cache=v2,");
  EXPECT(mount_in(mounts, "/mnt/my disk/b/c").point == "/mnt/my disk/b");
  EXPECT(mount_in(mounts, "/mnt/my disk/b/c").options == ",ro,relatime,");
}

TEST_CASE("which disk a path should stand on says fstab") {
  const char* table =
      "# disks\nLABEL=root / ext4 defaults 0 1\nUUID=1 none swap sw 0 0\n"
      "  UUID=2\t/mnt/usb/ ext4 nofail 0 2\n#UUID=3 /srv ext4 nofail 0 2\nUUID=4 /mnt/my\\040disk "
      "xfs x 0 2\n";
  EXPECT(wanted_mount(table, "/mnt/usb") == "/mnt/usb");
  EXPECT(wanted_mount(table, "/mnt/usb/covey/data") == "/mnt/usb");
  EXPECT(wanted_mount(table, "/mnt/usb2") == "");
  EXPECT(wanted_mount(table, "/srv/covey") == "");
  EXPECT(wanted_mount(table, "/mnt/my disk/covey") == "/mnt/my disk");
  EXPECT(wanted_mount(table, "/var/lib/covey") == "");
}

TEST_CASE("which file systems copy on write, and which of them can be told not to") {
  EXPECT(copy_on_write(0x9123683e) == CopyOnWrite::kUnlessAsked);      // btrfs
  EXPECT(copy_on_write(0x2fc12fc1) == CopyOnWrite::kAlways);           // ZFS
  EXPECT(copy_on_write(0xca451a4e) == CopyOnWrite::kAlways);           // bcachefs
  for (uint64_t other : {0xef53, 0x58465342, 0x01021994, 0x794c7630})  // ext4, xfs, tmpfs, overlay
    EXPECT(copy_on_write(other) == CopyOnWrite::kNever);
  EXPECT(copy_on_write_at("/nowhere/at/all") == CopyOnWrite::kNever);
}

TEST_CASE("a file that opens and cannot be read has no text") {
  EXPECT(text_of_file("/proc/self/stat") != "");
  EXPECT(text_of_file("/proc/self/mem") == "");
  EXPECT(text_of_file("/proc") == "");
}
