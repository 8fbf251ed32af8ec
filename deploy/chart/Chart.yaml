apiVersion: v2
name: postern
description: The postern admission server, for clusters whose API server cannot call a URL outside
version: 0.18.0
kubeVersion: ">=1.25.0-0"
