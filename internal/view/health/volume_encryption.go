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
			out = append(out, f.gateFaults(v)...)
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

// gateFaults finds the nodes that would send in clear if another program deleted their IPsec policies.
func (f *facts) gateFaults(v client.Volume) (out []problem) {
	for _, c := range v.Copies {
		if fault := cluster.VolumeReportOn(f.State.Member(c.Node), v.ID).GateFault; fault != "" {
			text := c.Node + " cannot block the clear packets of " + v.ID + ": " + fault
			out = append(out, f.volumeProblem(v, text, "until that is repaired, start and stop no other IPsec software on "+c.Node))
		}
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
