package main

import (
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes/scheme"
)

// The scheme of client-go, which has the types of the built-in kinds and none of their defaults.
func builtinScheme() *runtime.Scheme {
	return scheme.Scheme
}
