// Package vms tests the Debian package on two QEMU guests, which boot Debian's own kernel from the
// image of scripts/lab-image. It has only tests.
//
// The guests run on the client host of a lab, so that they reach no other network and end with the
// test. The lab's only node is the witness. The tests judge correctness and never speed, because the
// CPU is emulated unless the machine has KVM.
package vms
