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
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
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

const (
	controller = "kustomize-controller"
	group      = "kustomize.toolkit.fluxcd.io"
)

// The options with which kustomize-controller 1.9.4 applies. Before an apply, it takes over the fields of each manager whose name
// begins with one of these names. The fields of all other managers stay.
func applyOptions(kustomization unstructured.Unstructured) ssa.ApplyOptions {
	options := ssa.DefaultApplyOptions()
	options.Force, _, _ = unstructured.NestedBool(kustomization.Object, "spec", "force")
	options.ExclusionSelector = map[string]string{group + "/reconcile": "disabled", group + "/ssa": "Ignore"}
	options.IfNotPresentSelector = map[string]string{group + "/ssa": "IfNotPresent"}
	options.ForceSelector = map[string]string{group + "/force": "enabled"}

	options.Cleanup.Annotations = []string{"kubectl.kubernetes.io/last-applied-configuration"}
	options.Cleanup.Exclusions = map[string]string{group + "/ssa": "Merge"}
	options.Cleanup.FieldManagers = []ssa.FieldManager{{Name: "kubectl", OperationType: metav1.ManagedFieldsOperationApply}}
	for _, name := range []string{"kubectl", "before-first-apply", controller} {
		updater := ssa.FieldManager{Name: name, OperationType: metav1.ManagedFieldsOperationUpdate}
		options.Cleanup.FieldManagers = append(options.Cleanup.FieldManagers, updater)
	}
	return options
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
	manager := ssa.NewResourceManager(cluster, poller, ssa.Owner{Field: controller, Group: group})
	name, namespace := kustomization.GetName(), kustomization.GetNamespace()
	manager.SetOwnerLabels(wanted, name, namespace)
	if _, err := manager.ApplyAllStaged(ctx, wanted, applyOptions(kustomization)); err != nil {
		return err
	}
	if prunes, _, _ := unstructured.NestedBool(kustomization.Object, "spec", "prune"); prunes {
		options := ssa.DefaultDeleteOptions()
		options.Inclusions = manager.GetOwnerLabels(name, namespace)
		options.Exclusions = map[string]string{group + "/prune": "disabled", group + "/reconcile": "disabled"}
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
