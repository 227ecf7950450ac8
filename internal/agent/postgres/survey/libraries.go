package survey

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"
)

// How long the result of loading the libraries stands. Each attempt starts a process.
const (
	loadRest       = time.Minute
	failedLoadRest = 10 * time.Second
)

// loadPatience allows for one process for each library, which a step's own deadline may not.
const loadPatience = time.Minute

// loading is the last attempt to load the libraries that the databases need.
type loading struct {
	files    []string
	time     time.Time
	failures map[string]string // by file
	retry    time.Time         // after an attempt without a result, the next one waits until then
}

// findLibraries looks for the libraries that the last visits have named, and has them loaded.
func (v *Survey) findLibraries(ctx context.Context, server Server, now time.Time) {
	exists := map[string]bool{}
	once := func(path string) bool {
		if _, known := exists[path]; !known {
			exists[path] = server.Exists(path)
		}
		return exists[path]
	}
	needed := map[string][]*database{} // by file
	for _, d := range v.Databases {
		if d.needs.digest == "" {
			continue
		}
		d.Libraries = nil
		for _, l := range d.needs.libraries {
			if i := slices.IndexFunc(l.paths, once); i >= 0 {
				needed[l.paths[i]] = append(needed[l.paths[i]], d)
			} else {
				d.Libraries = append(d.Libraries, l.name)
			}
		}
	}
	if !v.loading.renew(ctx, server, slices.Sorted(maps.Keys(needed)), now) {
		return
	}
	for _, d := range v.Databases {
		if d.needs.digest != "" {
			d.Unloadable = nil
		}
	}
	for _, file := range slices.Sorted(maps.Keys(v.loading.failures)) {
		for _, d := range needed[file] {
			d.Unloadable = append(d.Unloadable, fmt.Sprintf("%.300s", v.loading.failures[file]))
		}
	}
}

// renew loads the files again if that is due. It reports whether the result is about these files.
func (l *loading) renew(ctx context.Context, server Server, files []string, now time.Time) bool {
	rest := loadRest
	if len(l.failures) > 0 {
		rest = failedLoadRest
	}
	if slices.Equal(files, l.files) && now.Sub(l.time) < rest {
		return true
	}
	if now.Before(l.retry) {
		return false
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), loadPatience)
	defer cancel()
	failures, err := load(ctx, server, files)
	if err != nil {
		l.retry = now.Add(loadRest)
		return false
	}
	*l = loading{files: files, time: now, failures: failures}
	return true
}

// load returns why some of the files cannot be loaded. One process suffices while all can.
func load(ctx context.Context, server Server, files []string) (map[string]string, error) {
	if len(files) == 0 {
		return nil, nil
	}
	allLoaded, _, err := server.Load(ctx, files)
	if err != nil || allLoaded {
		return nil, err
	}
	failures := map[string]string{}
	for _, file := range files {
		_, why, err := server.Load(ctx, []string{file})
		if err != nil {
			return nil, err
		}
		if why != "" {
			failures[file] = why
		}
	}
	return failures, nil
}
