// minio-go-client does one S3 operation through minio-go and says on standard output what it got.
//
//	minio-go-client ENDPOINT OPERATION [ARGUMENT...]
//
// ENDPOINT is host:port, the keys are in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. All else is the library's default,
// but that put-trailing sends checksums behind the bodies.
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/url"
	"os"
	"strconv"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/notification"
)

func check(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func number(text string) int64 {
	value, err := strconv.ParseInt(text, 10, 64)
	check(err)
	return value
}

var checksums = map[string]minio.ChecksumType{
	"default":   minio.ChecksumNone,
	"CRC32C":    minio.ChecksumFullObjectCRC32C,
	"CRC64NVME": minio.ChecksumCRC64NVME,
	"SHA256":    minio.ChecksumSHA256,
}

// bucket key file algorithm: in parts of 5 MiB, with a checksum of each part and of the object
func putChecked(ctx context.Context, c *minio.Client, a []string) {
	_, err := c.FPutObject(ctx, a[0], a[1], a[2],
		minio.PutObjectOptions{AutoChecksum: checksums[a[3]], PartSize: 5 << 20})
	check(err)
}

// A line of JSON for each record: name, bucket, key, size, and the metadata "lens"
func printRecords(info notification.Info) {
	check(info.Err)
	for _, record := range info.Records {
		object := record.S3.Object
		check(json.NewEncoder(os.Stdout).Encode([]any{record.EventName, record.S3.Bucket.Name, object.Key, object.Size,
			object.UserMetadata["X-Amz-Meta-Lens"]}))
	}
}

type operation struct {
	arguments int
	run       func(ctx context.Context, c *minio.Client, args []string)
}

var operations = map[string]operation{
	// bucket file compression: uploads the file twice in one archive, and lists keys, metadata and tags
	"snowball": {3, func(ctx context.Context, c *minio.Client, a []string) {
		data, err := os.ReadFile(a[1])
		check(err)
		objects := make(chan minio.SnowballObject, 2)
		for _, key := range []string{"one", "two/ü"} {
			objects <- minio.SnowballObject{Key: key, Size: int64(len(data)), Content: bytes.NewReader(data),
				Headers: map[string][]string{"X-Amz-Meta-Name": {key}, "X-Amz-Tagging": {"t=a+b%2Bc"}}}
		}
		close(objects)
		check(c.PutObjectsSnowball(ctx, a[0], minio.SnowballOptions{InMemory: true, Compress: a[2] == "s2"}, objects))
		for object := range c.ListObjects(ctx, a[0], minio.ListObjectsOptions{Recursive: true, WithMetadata: true}) {
			check(object.Err)
			fmt.Println(object.Key, object.UserMetadata["X-Amz-Meta-Name"], object.UserTags["t"])
		}
	}},
	// bucket
	"make-bucket": {1, func(ctx context.Context, c *minio.Client, a []string) {
		check(c.MakeBucket(ctx, a[0], minio.MakeBucketOptions{}))
	}},
	"remove-bucket": {1, func(ctx context.Context, c *minio.Client, a []string) {
		check(c.RemoveBucket(ctx, a[0]))
	}},
	// bucket key file
	"put": {3, func(ctx context.Context, c *minio.Client, a []string) {
		_, err := c.FPutObject(ctx, a[0], a[1], a[2], minio.PutObjectOptions{})
		check(err)
	}},
	"get": {3, func(ctx context.Context, c *minio.Client, a []string) {
		check(c.FGetObject(ctx, a[0], a[1], a[2], minio.GetObjectOptions{}))
	}},
	"put-checked":  {4, putChecked},
	"put-trailing": {4, putChecked},
	// bucket key: standard input, its length unknown
	"put-stream": {2, func(ctx context.Context, c *minio.Client, a []string) {
		_, err := c.PutObject(ctx, a[0], a[1], os.Stdin, -1, minio.PutObjectOptions{})
		check(err)
	}},
	// bucket key first last
	"range": {4, func(ctx context.Context, c *minio.Client, a []string) {
		options := minio.GetObjectOptions{}
		check(options.SetRange(number(a[2]), number(a[3])))
		object, err := c.GetObject(ctx, a[0], a[1], options)
		check(err)
		_, err = io.Copy(os.Stdout, object)
		check(err)
	}},
	// bucket key offset length: a seek, as archives and Parquet readers do
	"read-at": {4, func(ctx context.Context, c *minio.Client, a []string) {
		object, err := c.GetObject(ctx, a[0], a[1], minio.GetObjectOptions{})
		check(err)
		buffer := make([]byte, number(a[3]))
		_, err = object.ReadAt(buffer, number(a[2]))
		check(err)
		_, err = os.Stdout.Write(buffer)
		check(err)
	}},
	// bucket key: size and ETag
	"stat": {2, func(ctx context.Context, c *minio.Client, a []string) {
		info, err := c.StatObject(ctx, a[0], a[1], minio.StatObjectOptions{})
		check(err)
		fmt.Println(info.Size, info.ETag)
	}},
	// bucket prefix: a key and its size a line
	"list": {2, func(ctx context.Context, c *minio.Client, a []string) {
		for info := range c.ListObjects(ctx, a[0], minio.ListObjectsOptions{Prefix: a[1], Recursive: true}) {
			check(info.Err)
			fmt.Printf("%q %d\n", info.Key, info.Size)
		}
	}},
	// bucket from to
	"copy": {3, func(ctx context.Context, c *minio.Client, a []string) {
		_, err := c.CopyObject(ctx, minio.CopyDestOptions{Bucket: a[0], Object: a[2]},
			minio.CopySrcOptions{Bucket: a[0], Object: a[1]})
		check(err)
	}},
	// bucket from from to: two objects become one, by UploadPartCopy
	"compose": {4, func(ctx context.Context, c *minio.Client, a []string) {
		_, err := c.ComposeObject(ctx, minio.CopyDestOptions{Bucket: a[0], Object: a[3]},
			minio.CopySrcOptions{Bucket: a[0], Object: a[1]}, minio.CopySrcOptions{Bucket: a[0], Object: a[2]})
		check(err)
	}},
	// bucket key
	"remove": {2, func(ctx context.Context, c *minio.Client, a []string) {
		check(c.RemoveObject(ctx, a[0], a[1], minio.RemoveObjectOptions{}))
	}},
	// bucket prefix: everything below it
	"remove-all": {2, func(ctx context.Context, c *minio.Client, a []string) {
		list := c.ListObjects(ctx, a[0], minio.ListObjectsOptions{Prefix: a[1], Recursive: true})
		for failed := range c.RemoveObjects(ctx, a[0], list, minio.RemoveObjectsOptions{}) {
			check(failed.Err)
		}
	}},
	// bucket key: a URL that anybody may read for a minute
	"presign": {2, func(ctx context.Context, c *minio.Client, a []string) {
		link, err := c.PresignedGetObject(ctx, a[0], a[1], time.Minute, url.Values{})
		check(err)
		fmt.Println(link)
	}},
	// bucket prefix: new objects, until the program is killed
	"listen": {2, func(ctx context.Context, c *minio.Client, a []string) {
		for info := range c.ListenBucketNotification(ctx, a[0], a[1], "", []string{string(notification.ObjectCreatedAll)}) {
			printRecords(info)
		}
	}},
	// bucket arn: a rule for new objects
	"notify": {2, func(ctx context.Context, c *minio.Client, a []string) {
		arn, err := notification.NewArnFromString(a[1])
		check(err)
		rule, rules := notification.NewConfig(arn), notification.Configuration{}
		rule.AddEvents(notification.ObjectCreatedAll)
		rules.AddQueue(rule)
		check(c.SetBucketNotification(ctx, a[0], rules))
	}},
	// standard input is the body that a webhook got
	"parse-events": {0, func(ctx context.Context, c *minio.Client, a []string) {
		var info notification.Info
		check(json.NewDecoder(os.Stdin).Decode(&info))
		printRecords(info)
	}},
}

func main() {
	if len(os.Args) < 3 {
		check(fmt.Errorf("usage: minio-go-client ENDPOINT OPERATION [ARGUMENT...]"))
	}
	chosen, known := operations[os.Args[2]]
	if !known || len(os.Args)-3 != chosen.arguments {
		check(fmt.Errorf("%s: no such operation, or not its arguments", os.Args[2]))
	}
	client, err := minio.New(os.Args[1], &minio.Options{
		Creds:           credentials.NewStaticV4(os.Getenv("AWS_ACCESS_KEY_ID"), os.Getenv("AWS_SECRET_ACCESS_KEY"), ""),
		TrailingHeaders: os.Args[2] == "put-trailing",
	})
	check(err)
	chosen.run(context.Background(), client, os.Args[3:])
}
