"""The refusals of Cloudflare R2 and Backblaze B2, as a Proxy.answer in front of a real store.

Sources: R2's pages "S3 API compatibility" and "Multipart upload", and B2's "S3-Compatible API". The statuses and codes are those that users
of both have reported.
"""
import collections
import re

from proxy import Answer, refusal

UNSUPPORTED = ("x-amz-tagging", "x-amz-website-redirect-location")


class Cloud:
    """Takes all. `refused` has the requests that a subclass has refused, and `part_bytes` counts what came in parts."""

    def __init__(self):
        self.parts, self.refused, self.part_bytes = collections.defaultdict(dict), [], 0

    def __call__(self, request):
        if "partNumber" in request.query:
            self.parts[request.query["uploadId"]][int(request.query["partNumber"])] = len(request.body)
            self.part_bytes += len(request.body)
        answer = self.own_answer(request)
        if request.command == "POST" and "uploadId" in request.query:
            named = [int(number) for number in re.findall(rb"<PartNumber>(\d+)<", request.body)]
            if not self.completes(named, self.parts[request.query["uploadId"]]):
                answer = refusal(400, "InvalidPart")
        if answer and answer.status >= 400:
            self.refused.append((request.command, request.key))
        return answer or request.forward()

    def own_answer(self, request):
        return None

    def completes(self, named, uploaded):
        return True


class EvenParts(Cloud):
    def completes(self, named, uploaded):
        *sizes, last = [uploaded[number] for number in named]
        return len(set(sizes)) <= 1 and all(last <= size for size in sizes)


class R2(EvenParts):
    def own_answer(self, request):
        if "tagging" in request.query or any(name in request.headers for name in UNSUPPORTED):
            return refusal(501, "NotImplemented")
        return None


class B2(Cloud):
    def own_answer(self, request):
        if any(name in request.headers for name in UNSUPPORTED):
            return refusal(400, "InvalidArgument")
        if "tagging" not in request.query:
            return None
        return Answer(200, {}, b"<Tagging><TagSet/></Tagging>") if request.command == "GET" else refusal(501, "NotImplemented")

    def completes(self, named, uploaded):
        return named == sorted(uploaded) == list(range(1, len(named) + 1))
