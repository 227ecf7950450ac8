// Package document reads text files as people have them: compressed, with a
// byte-order mark, in UTF-16, in the encoding that an XML declaration names, with
// the line ends of any system. What comes out is UTF-8 with "\n" or "\r\n".
package document

import (
	"bytes"
	"compress/bzip2"
	"compress/gzip"
	"fmt"
	"io"
	"os"
	"unsafe"

	"github.com/ulikunitz/xz"
)

// Read returns the text that in holds, which may have up to limit bytes, once it
// is unpacked.
func Read(in io.Reader, limit int64) (string, error) {
	data, err := readAll(in, limit)
	if err != nil {
		return "", err
	}
	for _, p := range packings {
		if bytes.HasPrefix(data, p.magic) {
			if data, err = unpack(data, p.open, limit); err != nil {
				return "", fmt.Errorf("unpack %s: %w", p.name, err)
			}
			break
		}
	}
	return decode(data)
}

// packings are the forms that a file may be compressed in, known by how they begin.
var packings = []struct {
	name  string
	magic []byte
	open  func(io.Reader) (io.Reader, error)
}{
	{"bzip2", []byte("BZh"), func(r io.Reader) (io.Reader, error) { return bzip2.NewReader(r), nil }},
	{"gzip", []byte{0x1f, 0x8b}, func(r io.Reader) (io.Reader, error) { return gzip.NewReader(r) }},
	{"xz", []byte{0xfd, '7', 'z', 'X', 'Z', 0}, func(r io.Reader) (io.Reader, error) { return xz.NewReader(r) }},
}

// unpack reads the data twice, so that what is too large is refused before it takes any memory.
func unpack(data []byte, open func(io.Reader) (io.Reader, error), limit int64) ([]byte, error) {
	copyTo := func(out io.Writer) (int64, error) {
		in, err := open(bytes.NewReader(data))
		if err != nil {
			return 0, err
		}
		return copyUpTo(out, in, limit)
	}
	size, err := copyTo(io.Discard)
	if err != nil {
		return nil, err
	}
	text := bytes.NewBuffer(make([]byte, 0, size+bytes.MinRead))
	_, err = copyTo(text)
	return text.Bytes(), err
}

func copyUpTo(out io.Writer, in io.Reader, limit int64) (int64, error) {
	n, err := io.Copy(out, io.LimitReader(in, limit+1))
	if err == nil && n > limit {
		err = fmt.Errorf("more than %d bytes", limit)
	}
	return n, err
}

// readAll reads all of in, which may have up to limit bytes.
func readAll(in io.Reader, limit int64) ([]byte, error) {
	text := &bytes.Buffer{}
	if f, ok := in.(*os.File); ok {
		// With the size known, the memory is asked for once and not grown step by step.
		if info, err := f.Stat(); err == nil && info.Mode().IsRegular() {
			text = bytes.NewBuffer(make([]byte, 0, min(info.Size(), limit)+bytes.MinRead))
		}
	}
	_, err := copyUpTo(text, in, limit)
	return text.Bytes(), err
}

// asString gives bytes that nobody else has as a string, without a copy.
func asString(data []byte) string { return unsafe.String(unsafe.SliceData(data), len(data)) }
