// Package incidents plays ten incidents on lab hosts with real services. It compares what the person on
// call gets, the headline and the alerts, with the files in testdata.
package incidents
