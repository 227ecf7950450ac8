package disktest

import (
	"encoding/json"
	"os"

	"linuxha/internal/agent/postgres/datadir"
	"linuxha/internal/host/spawn"
)

var workerProgram = spawn.Worker{Name: "ha-disktest", Dir: "/", Env: []string{"GOMAXPROCS=1"}, Serve: serve}

func init() { workerProgram.Main() }

// progress names the directory that the worker tests next. Without one it ends the test.
type progress struct{ Dir, Error string }

// serve is the worker. It returns when the daemon has closed the socket.
func serve(socket *os.File, _ []string) {
	requests, replies := json.NewDecoder(socket), json.NewEncoder(socket)
	for dir := (datadir.Dir{}); requests.Decode(&dir) == nil; {
		var end progress
		if err := dir.TestWrites(func(dir string) { replies.Encode(progress{Dir: dir}) }); err != nil {
			end.Error = err.Error()
		}
		replies.Encode(end)
	}
}
