# Paths are those of the directory that packaging/build prepares.
name: linux-ha
version: ${VERSION}
version_schema: none
release: 1
arch: ${ARCH}
maintainer: ${MAINTAINER}
homepage: ${HOMEPAGE}
license: Apache-2.0 AND BSD-2-Clause AND BSD-3-Clause AND MIT AND MPL-2.0
section: admin
priority: optional
description: |-
  High-availability cluster manager
  Turns two or more hosts into a cluster that keeps services running through
  the loss of a process, a host, a disk or a network. It runs systemd units,
  OCF resource agents and fence agents, and reads Pacemaker configurations.
suggests: [resource-agents, fence-agents, nftables]
changelog: changelog.yaml
rpm: {group: System/Daemons, buildhost: reproducible}

scripts:
  preinstall: preinstall
  postinstall: postinstall
  preremove: preremove
  postremove: postremove

contents:
  - {src: usr/sbin/ha, dst: /usr/sbin/ha}
  - {src: usr/libexec/ha, dst: /usr/libexec/ha, type: tree}
  - {src: usr/lib/firewalld/services/*, dst: /usr/lib/firewalld/services/}
  - {src: usr/share/bash-completion/completions/*, dst: /usr/share/bash-completion/completions/}
  - {src: usr/share/fish/vendor_completions.d/*, dst: /usr/share/fish/vendor_completions.d/}
  - {src: usr/lib/systemd/system/*, dst: /usr/lib/systemd/system/}

  # Not for rpm: there sbin is on every PATH, and may be a link to bin.
  - {packager: deb, src: ../sbin/ha, dst: /usr/bin/ha, type: symlink}
  - {packager: deb, src: usr/share/man/man5/*, dst: /usr/share/man/man5/}
  - {packager: deb, src: usr/share/man/man8/*, dst: /usr/share/man/man8/}
  - {packager: deb, src: usr/share/doc/linux-ha, dst: /usr/share/doc/linux-ha, type: tree}
  - {packager: deb, src: usr/share/zsh/site-functions/*, dst: /usr/share/zsh/vendor-completions/}
  - {packager: deb, src: copyright, dst: /usr/share/doc/linux-ha/copyright}
  - {packager: deb, src: lintian-overrides, dst: /usr/share/lintian/overrides/linux-ha}
  - {packager: deb, src: needrestart.conf, dst: /etc/needrestart/conf.d/linux-ha.conf, type: config, file_info: {mode: 0644}}

  - {packager: rpm, src: usr/share/zsh/site-functions/*, dst: /usr/share/zsh/site-functions/}
  - {packager: rpm, dst: /usr/share/licenses/linux-ha, type: dir}
  - {packager: rpm, src: LICENSE, dst: /usr/share/licenses/linux-ha/LICENSE, type: license}
