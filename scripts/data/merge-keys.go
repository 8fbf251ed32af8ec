// Prints the lists that Kyverno's `patchStrategicMerge` merges, with their keys, as JSON: apiVersion → kind → path → keys.
//
// Kyverno merges with kyaml, which has a schema of Kubernetes compiled in, and never asks the cluster for another.
// Input: [[apiVersion, kind], ...]. Kinds that the schema lacks are left out. scripts/data/data.mjs builds it.
package main

import (
	"encoding/json"
	"log"
	"os"
	"strings"

	"sigs.k8s.io/kustomize/kyaml/openapi"
	"sigs.k8s.io/kustomize/kyaml/yaml"
	"sigs.k8s.io/kustomize/kyaml/yaml/schema"
)

// The keys of each list by its path, such as `spec.containers.env`. A list of strings has no keys.
type mergedLists map[string][]string

func main() {
	var kinds [][2]string
	if err := json.NewDecoder(os.Stdin).Decode(&kinds); err != nil {
		log.Fatal(err)
	}

	table := map[string]map[string]mergedLists{}
	for _, names := range kinds {
		apiVersion, kind := names[0], names[1]
		root := openapi.SchemaForResourceType(yaml.TypeMeta{APIVersion: apiVersion, Kind: kind})
		if root == nil {
			continue
		}
		if table[apiVersion] == nil {
			table[apiVersion] = map[string]mergedLists{}
		}
		table[apiVersion][kind] = mergedLists{}
		table[apiVersion][kind].collect(root, nil)
	}

	if err := json.NewEncoder(os.Stdout).Encode(table); err != nil {
		log.Fatal(err)
	}
}

// Adds the merged lists below a struct. A list that is replaced takes its items along, so those are not visited.
func (lists mergedLists) collect(parent *openapi.ResourceSchema, path []string) {
	for name := range parent.Schema.Properties {
		field, fieldPath := parent.Field(name), append(path[:len(path):len(path)], name)
		if !field.Schema.Type.Contains("array") {
			lists.collect(field, fieldPath)
		} else if schema.IsAssociative(field, nil, false) {
			_, lists[strings.Join(fieldPath, ".")] = field.PatchStrategyAndKeyList()
			lists.collect(field.Elements(), fieldPath)
		}
	}
}
