package lab

import (
	"context"
	"fmt"
)

// The S3 server is SeaweedFS, with static test keys.
const (
	s3Program = "/opt/ha-lab-s3/bin/weed"
	s3Port    = 9000
	s3Bucket  = "votes"
	s3Key     = "lab"
	s3Secret  = "lab-s3-secret"
)

func s3URL() string { return fmt.Sprintf("http://%v:%d/%s", storeAddress, s3Port, s3Bucket) }

// s3Server is a script that runs the server.
func s3Server() string {
	return fmt.Sprintf(`mkdir -p /srv/s3; cd /srv/s3
echo '{"identities": [{"name": "lab", "credentials": [{"accessKey": %q, "secretKey": %q}], "actions": ["Admin"]}]}' >s3.json
export AWS_EC2_METADATA_DISABLED=true
exec %s server -dir=. -ip=127.0.0.1 -master.telemetry=false -master.volumeSizeLimitMB=16 -volume.max=32 \
	-s3 -s3.ip.bind=0.0.0.0 -s3.port=%d -s3.port.iceberg=0 -s3.config=s3.json`, s3Key, s3Secret, s3Program, s3Port)
}

// createBucket returns when the bucket has taken two writes. After the first one, a new server
// delays writes until it has run for about 15 s.
func (l *Lab) createBucket(ctx context.Context) error {
	_, err := l.Shell(ctx, TiebreakerHost, fmt.Sprintf(`until grep -q ':%04X .* 0A ' /proc/net/tcp /proc/net/tcp6; do sleep 0.2; done
		echo s3.bucket.create -name %s | %s shell -master=127.0.0.1:9333
		for write in 1 2; do until curl -fs --noproxy '*' --aws-sigv4 aws:amz:lab:s3 -u %s:%s -H x-amz-content-sha256:UNSIGNED-PAYLOAD \
			-X PUT -d ready http://127.0.0.1:%[1]d/%[2]s/ready; do sleep 0.2; done; done`, s3Port, s3Bucket, s3Program, s3Key, s3Secret))
	if err != nil {
		return fmt.Errorf("create the bucket: %w", err)
	}
	return nil
}
