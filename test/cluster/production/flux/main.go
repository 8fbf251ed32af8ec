// One reconciliation of a Flux Kustomization, by the libraries of kustomize-controller: generate, build, substitute, apply, prune.
//
//	flux ROOT < kustomization.json
//
// ROOT is a checkout of its source, and KUBECONFIG names the cluster. The inventory comes from status.inventory of the input, as a
// list of objects. The new one is printed.
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"

	"github.com/fluxcd/cli-utils/pkg/kstatus/polling"
	"github.com/fluxcd/pkg/kustomize"
	"github.com/fluxcd/pkg/ssa"
	"github.com/fluxcd/pkg/ssa/normalize"
	"github.com/fluxcd/pkg/ssa/utils"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

type objects = []*unstructured.Unstructured

func build(ctx context.Context, cluster client.Client, root string, kustomization unstructured.Unstructured) (objects, error) {
	path, _, _ := unstructured.NestedString(kustomization.Object, "spec", "path")
	folder := filepath.Join(root, path)
	if _, err := kustomize.NewGenerator(root, kustomization).WriteFile(folder); err != nil {
		return nil, err
	}
	built, err := kustomize.SecureBuild(root, folder, false)
	if err != nil {
		return nil, err
	}
	if _, substitutes, _ := unstructured.NestedMap(kustomization.Object, "spec", "postBuild"); substitutes {
		for _, resource := range built.Resources() {
			// This changes the resource in place, unless that opts out.
			if _, err := kustomize.SubstituteVariables(ctx, cluster, kustomization, resource, kustomize.SubstituteWithStrict(true)); err != nil {
				return nil, err
			}
		}
	}
	text, err := built.AsYaml()
	if err != nil {
		return nil, err
	}
	wanted, err := utils.ReadObjects(bytes.NewReader(text))
	if err != nil {
		return nil, err
	}
	return wanted, normalize.UnstructuredList(wanted)
}

// The objects of the last inventory that are no longer wanted.
func stale(kustomization unstructured.Unstructured, wanted objects) objects {
	kept := map[string]bool{}
	for _, object := range wanted {
		kept[utils.FmtUnstructured(object)] = true
	}
	var gone objects
	inventory, _, _ := unstructured.NestedSlice(kustomization.Object, "status", "inventory")
	for _, entry := range inventory {
		if object := (&unstructured.Unstructured{Object: entry.(map[string]any)}); !kept[utils.FmtUnstructured(object)] {
			gone = append(gone, object)
		}
	}
	return gone
}

func reconcile(ctx context.Context, root string) error {
	var kustomization unstructured.Unstructured
	if err := json.NewDecoder(os.Stdin).Decode(&kustomization); err != nil {
		return err
	}
	config, err := clientcmd.BuildConfigFromFlags("", os.Getenv("KUBECONFIG"))
	if err != nil {
		return err
	}
	config.QPS = -1
	cluster, err := client.New(config, client.Options{})
	if err != nil {
		return err
	}
	wanted, err := build(ctx, cluster, root, kustomization)
	if err != nil {
		return err
	}
	poller := polling.NewStatusPoller(cluster, cluster.RESTMapper(), polling.Options{})
	manager := ssa.NewResourceManager(cluster, poller, ssa.Owner{Field: "kustomize-controller", Group: "kustomize.toolkit.fluxcd.io"})
	name, namespace := kustomization.GetName(), kustomization.GetNamespace()
	manager.SetOwnerLabels(wanted, name, namespace)
	if _, err := manager.ApplyAllStaged(ctx, wanted, ssa.DefaultApplyOptions()); err != nil {
		return err
	}
	if prunes, _, _ := unstructured.NestedBool(kustomization.Object, "spec", "prune"); prunes {
		options := ssa.DefaultDeleteOptions()
		options.Inclusions = manager.GetOwnerLabels(name, namespace)
		options.Exclusions = map[string]string{"kustomize.toolkit.fluxcd.io/prune": "disabled"}
		if _, err := manager.DeleteAll(ctx, stale(kustomization, wanted), options); err != nil {
			return err
		}
	}
	return json.NewEncoder(os.Stdout).Encode(wanted)
}

func main() {
	if err := reconcile(context.Background(), os.Args[1]); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}
