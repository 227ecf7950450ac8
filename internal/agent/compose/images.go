package compose

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"linuxha/internal/agent/images"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// imageEngine implements images.Engine.
type imageEngine struct{ engine }

func (imageEngine) Name() string { return "docker" }

func (e imageEngine) List(ctx context.Context) ([]images.Stored, error) {
	var found []struct {
		ID                    string
		RepoTags, RepoDigests []string
	}
	err := e.get(ctx, "/images/json", &found)
	var stored []images.Stored
	for _, x := range found {
		stored = append(stored, images.Stored{ID: strings.TrimPrefix(x.ID, "sha256:"), Names: x.RepoTags, RepoDigests: x.RepoDigests})
	}
	return stored, err
}

// Pull leaves the credentials to the program, which knows root's login and its helpers.
func (e imageEngine) Pull(ctx context.Context, name string, _ images.Login) error {
	_, err := e.docker(ctx, "/", nil, "pull", "--quiet", "--", name)
	return err
}

func (e imageEngine) Rename(ctx context.Context, n images.Naming) error {
	ctx, cancel := context.WithTimeout(ctx, repairTime)
	defer cancel()
	for _, name := range n.Names {
		method, path := http.MethodDelete, "/images/"+name
		if !n.Remove {
			repository, tag := splitTag(name)
			method, path = http.MethodPost, "/images/"+n.ID+"/tag?"+url.Values{"repo": {repository}, "tag": {tag}}.Encode()
		}
		if err := e.do(ctx, method, path, nil); err != nil {
			return err
		}
	}
	return nil
}

// splitTag splits the name of an image that has no digest.
func splitTag(name string) (repository, tag string) {
	if i := strings.LastIndexByte(name, ':'); i > strings.LastIndexByte(name, '/') {
		return name[:i], name[i+1:]
	}
	return name, "latest"
}

// describeImage returns a stored image, by its ID or its name, as that of a service.
func (e engine) describeImage(ctx context.Context, service, name, reference string) (cluster.ProjectImage, error) {
	var found struct {
		ID          string
		RepoDigests []string
	}
	err := e.get(ctx, "/images/"+reference+"/json", &found)
	if isNotFound(err) && reference != name { // Some engines delete an image that a container still uses.
		found.ID, err = reference, nil
	}
	image := cluster.ProjectImage{Service: service, Name: name, ID: found.ID}
	repository, _ := splitTag(name)
	for _, digest := range found.RepoDigests {
		isOfRepository := strings.HasPrefix(digest, repository+"@")
		if isOfRepository || image.Digest == "" && !images.IsProtectingName(digest) {
			image.Digest = digest
		}
	}
	return image, err
}

// sourceOf prefers the ID, because a loaded image has no digest. Only the digest can be pulled, and engines with
// different storage give the same image different IDs.
func (a *Agent) sourceOf(image cluster.ProjectImage) images.Source {
	local := cluster.Image{Registry: "localhost", Path: image.Name, Digest: image.ID}
	if image.Digest == "" || a.images.KnownID(local) != "" {
		return images.Source{Image: local}
	}
	pulled, err := cluster.ParseImage(image.Digest)
	if err != nil { // Docker omits its own registry.
		pulled, err = cluster.ParseImage("docker.io/" + image.Digest)
	}
	if err != nil {
		return images.Source{Image: local}
	}
	return images.Source{Image: pulled}
}

// tagOf returns the one that protects an image from a prune.
func tagOf(project string, image cluster.ProjectImage) string {
	return fmt.Sprintf("%.60s.%.60s", project, image.Service)
}

// keepImages has this node pull the recorded images of some projects, and returns how far that has come.
func (a *Agent) keepImages(ctx context.Context, state *cluster.State, watched specs) []cluster.ImageReport {
	var wanted []images.Want
	for _, id := range slices.Sorted(maps.Keys(watched)) {
		for _, image := range cluster.ProjectRecordOf(state, id).Images {
			tag := tagOf(watched[id].Project, image)
			wanted = append(wanted, images.Want{Source: a.sourceOf(image), Resource: id, Tag: tag, Pull: true})
		}
	}
	reports := a.images.Keep(ctx, wanted)
	a.imageReports.Store(&reports)
	return reports
}

// refreshImages lists the images in the background. A prune has an event for each layer, and one list serves many.
func (a *Agent) refreshImages() {
	if a.listsImages.CompareAndSwap(false, true) {
		time.AfterFunc(pollPause, func() {
			a.listsImages.Store(false)
			a.images.Refresh(a.life, 0)
		})
	}
}

// pullOf returns the report on a recorded image that this node lacks.
func (a *Agent) pullOf(image cluster.ProjectImage) cluster.ImageReport {
	source := a.sourceOf(image).Image.String()
	for _, r := range *a.imageReports.Load() {
		if r.Image == source && !r.Present {
			return r
		}
	}
	return cluster.ImageReport{}
}

// isPulling reports whether the first attempt to get a recorded image has yet to end.
func (a *Agent) isPulling(record cluster.ProjectRecord) bool {
	isAwaited := func(image cluster.ProjectImage) bool { return a.lacks(image) && a.pullOf(image).Pending() }
	return slices.ContainsFunc(record.Images, isAwaited)
}

func (a *Agent) lacks(image cluster.ProjectImage) bool {
	return a.images.KnownID(a.sourceOf(image).Image) == ""
}

// missingImage returns why this node lacks a recorded image, or "".
func (a *Agent) missingImage(record cluster.ProjectRecord) string {
	i := slices.IndexFunc(record.Images, a.lacks)
	if i < 0 {
		return ""
	}
	image := record.Images[i]
	why := "it is in no registry"
	if image.Digest != "" {
		why = a.pullOf(image).Problem
	}
	text := fmt.Sprintf("it lacks the image %s that last served", cluster.ShortImage(image.Name+"@"+image.ID))
	if why == "" {
		return text + ", and is pulling it"
	}
	return fmt.Sprintf("%s (%s); to copy it: docker save %s | ssh %s docker load", text, why, settings.QuoteIfNeeded(image.Name), a.host.Node)
}

// pinImages makes each name in the project stand for the image that last served. Unlike an override of the
// Compose file, that also keeps the administrator's next 'up -d' from returning to an older one.
func (a *Agent) pinImages(ctx context.Context, project string, d *definition, record cluster.ProjectRecord) error {
	a.images.Refresh(ctx, 0)
	for _, image := range record.Images {
		if _, isDefined := d.Services[image.Service]; !isDefined {
			continue
		}
		err := a.pin(ctx, image)
		if record.Accepted {
			a.substitute(ctx, d.imageOf(project, image.Service), tagOf(project, image))
		} else if err != nil {
			return fmt.Errorf("this node lacks the image %s that last served: %w%s", image.Name, err, acceptance(record.Resource))
		}
	}
	return nil
}

// substitute gives a name that this node lacks to the newest image that it has kept for a service, as after a build
// on a node that has died. Compose reports a name that stays missing.
func (a *Agent) substitute(ctx context.Context, name, tag string) {
	if _, err := a.engine.describeImage(ctx, "", name, name); !isNotFound(err) {
		return
	}
	for _, kept := range images.KeptNames(tag) {
		if (imageEngine{a.engine}).Rename(ctx, images.Naming{ID: kept, Names: []string{name}}) == nil {
			return
		}
	}
}

func (a *Agent) pin(ctx context.Context, image cluster.ProjectImage) (err error) {
	source := a.sourceOf(image)
	id := a.images.KnownID(source.Image)
	if id == "" {
		if id, err = a.images.Obtain(ctx, source); err != nil {
			return err
		}
	}
	if strings.Contains(image.Name, "@") { // The project pins it itself.
		return nil
	}
	return imageEngine{a.engine}.Rename(ctx, images.Naming{ID: id, Names: []string{image.Name}})
}

// restoreNames pins only the names that a command has removed. Any other may stand for an update under way.
func (a *Agent) restoreNames(ctx context.Context, id string) error {
	for _, image := range cluster.ProjectRecordOf(a.host.State(), id).Images {
		if _, err := a.engine.describeImage(ctx, image.Service, image.Name, image.Name); isNotFound(err) {
			if err := a.pin(ctx, image); err != nil {
				return err
			}
		}
	}
	return nil
}
