package health

import (
	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/cluster/volume"
)

// findEncryptionFaults finds the volumes whose nodes cannot exchange ESP although they are meant to.
func findEncryptionFaults(f *facts) (out []problem) {
	for _, v := range f.Volumes {
		fault := f.encryptionFault(v)
		if fault == "" {
			continue
		}
		text := v.ID + " is not encrypted: " + fault
		if v.Encrypted {
			text = v.ID + " cannot replicate with encryption: " + fault
		}
		out = append(out, f.volumeProblem(v, text, volume.ESPAdvice(builtin.VolumeLink(&f.State.Config, v.ID))))
	}
	return out
}

func (f *facts) encryptionFault(v client.Volume) string {
	for _, c := range v.Copies {
		if fault := cluster.VolumeReportOn(f.State.Member(c.Node), v.ID).EncryptionFault; fault != "" {
			return fault
		}
	}
	return ""
}
