// Prints facts of Kubernetes' Go types as JSON: how each field of the wanted kinds is written, and its default.
//
// Input: {"kinds": [[apiVersion, kind], ...], "resources": [[group, version, resource], ...]}. With "minor", it adds the
// kinds that this version introduces. scripts/data/data.mjs builds it with server.go or with libraries.go.
package main

import (
	"encoding/json"
	"fmt"
	"math/rand"
	"os"
	"reflect"
	"slices"
	"sort"
	"strings"

	apiextensions "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/install"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	apiregistration "k8s.io/kube-aggregator/pkg/apis/apiregistration/install"
)

type input struct {
	Kinds     [][2]string `json:"kinds"`
	Resources [][3]string `json:"resources"`
	Minor     int         `json:"minor"`
}

type output struct {
	Types     []any                         `json:"types"`
	Kinds     map[string]map[string]int     `json:"kinds"`
	Informers []schema.GroupVersionResource `json:"informers"`
}

func main() {
	var wanted input
	if err := json.NewDecoder(os.Stdin).Decode(&wanted); err != nil {
		fail(err)
	}
	scheme := builtinScheme()
	apiextensions.Install(scheme)
	apiregistration.Install(scheme)
	table := &types{known: map[reflect.Type]int{}, inside: map[reflect.Type]bool{}, defaults: defaults{}}
	kinds := map[string]map[string]int{}
	for _, names := range append(wanted.Kinds, newKinds(scheme, wanted.Minor)...) {
		version, err := schema.ParseGroupVersion(names[0])
		if err != nil {
			fail(err)
		}
		object, err := scheme.New(version.WithKind(names[1]))
		if err != nil {
			fmt.Fprintln(os.Stderr, "skipped:", err)
			continue
		}
		table.defaults.probe(scheme, object)
		if kinds[names[0]] == nil {
			kinds[names[0]] = map[string]int{}
		}
		kinds[names[0]][names[1]] = table.add(reflect.TypeOf(object).Elem())
	}
	table.dropTypeMeta()
	table.addDefaults()
	out := output{Types: table.stored, Kinds: kinds, Informers: withInformer(wanted.Resources)}
	if err := json.NewEncoder(os.Stdout).Encode(out); err != nil {
		fail(err)
	}
}

// The kinds of objects whose Go types say that they are new in a minor version, sorted.
func newKinds(scheme *runtime.Scheme, minor int) [][2]string {
	found := [][2]string{}
	for kind, of := range scheme.AllKnownTypes() {
		lifecycle, ok := reflect.New(of).Interface().(interface{ APILifecycleIntroduced() (int, int) })
		if _, isObject := of.FieldByName("ObjectMeta"); !ok || !isObject {
			continue
		}
		if _, introduced := lifecycle.APILifecycleIntroduced(); introduced == minor {
			found = append(found, [2]string{kind.GroupVersion().String(), kind.Kind})
		}
	}
	slices.SortFunc(found, func(a, b [2]string) int { return slices.Compare(a[:], b[:]) })
	return found
}

func fail(err error) {
	fmt.Fprintln(os.Stderr, err)
	os.Exit(1)
}

func withInformer(resources [][3]string) []schema.GroupVersionResource {
	factory := informers.NewSharedInformerFactory(kubernetes.NewForConfigOrDie(&rest.Config{}), 0)
	found := []schema.GroupVersionResource{}
	for _, names := range resources {
		resource := schema.GroupVersionResource{Group: names[0], Version: names[1], Resource: names[2]}
		if _, err := factory.ForResource(resource); err == nil {
			found = append(found, resource)
		}
	}
	return found
}

// The letters of types that have a text form of their own (src/engine/kubernetes/types/go-types.ts).
var special = map[string]string{
	"resource.Quantity":    "q",
	"v1.Time":              "t",
	"v1.MicroTime":         "T",
	"intstr.IntOrString":   "x",
	"runtime.RawExtension": "r",
	"v1.FieldsV1":          "r",
	"v1.JSONSchemaProps":   "r",
}

var plain = map[reflect.Kind]string{
	reflect.String: "s", reflect.Bool: "b", reflect.Int32: "i", reflect.Int64: "l",
}

var usual = map[string]string{"s": "string", "b": "bool", "i": "int32", "l": "int64"}

// The types in the form of src/engine/kubernetes/types/go-types.ts.
type types struct {
	stored []any
	known  map[reflect.Type]int
	// The types that are inside others. They have apiVersion and kind as fields.
	inside   map[reflect.Type]bool
	defaults defaults
}

func (table *types) add(of reflect.Type) int {
	if index, ok := table.known[of]; ok {
		return index
	}
	// A type can contain itself: its place is taken first.
	index := len(table.stored)
	table.known[of] = index
	table.stored = append(table.stored, nil)
	table.stored[index] = table.describe(of)
	return index
}

func (table *types) addInside(of reflect.Type) int {
	table.inside[of] = true
	return table.add(of)
}

// Objects have apiVersion and kind outside of their Go type.
func (table *types) dropTypeMeta() {
	for of, index := range table.known {
		stored, ok := table.stored[index].(map[string]any)
		if !ok || table.inside[of] {
			continue
		}
		embedded, _ := stored["e"].(map[string][]string)
		if embedded["TypeMeta"] == nil {
			continue
		}
		delete(embedded, "TypeMeta")
		fields := stored["o"].(map[string]int)
		delete(fields, "apiVersion")
		delete(fields, "kind")
		if len(embedded) == 0 {
			delete(stored, "e")
		}
		if len(fields) == 0 {
			delete(stored, "o")
		}
	}
}

func (table *types) describe(of reflect.Type) any {
	if letter, ok := special[of.String()]; ok {
		return letter
	}
	if letter, ok := plain[of.Kind()]; ok {
		if of.String() == usual[letter] {
			return letter
		}
		return letter + " " + of.String()
	}
	switch of.Kind() {
	case reflect.Slice:
		if of.Elem().Kind() == reflect.Uint8 {
			return "y"
		}
		item := indirect(of.Elem())
		return named(map[string]any{"l": table.addInside(item)}, of, "[]"+item.String())
	case reflect.Map:
		item := indirect(of.Elem())
		return named(map[string]any{"m": table.addInside(item)}, of, "map[string]"+item.String())
	case reflect.Struct:
		return table.describeStruct(of)
	}
	fail(fmt.Errorf("no letter for %s", of))
	return nil
}

func named(stored map[string]any, of reflect.Type, usual string) any {
	if of.String() != usual {
		stored["g"] = of.String()
	}
	return stored
}

func indirect(of reflect.Type) reflect.Type {
	if of.Kind() == reflect.Pointer {
		return of.Elem()
	}
	return of
}

func (table *types) describeStruct(of reflect.Type) any {
	stored := map[string]any{"g": of.String()}
	groups := map[string]map[string]int{}
	embedded := map[string][]string{}
	eachField(of, func(field reflect.StructField, owner reflect.Type) {
		name, options, _ := strings.Cut(field.Tag.Get("json"), ",")
		group := presence(field.Type, options)
		if groups[group] == nil {
			groups[group] = map[string]int{}
		}
		groups[group][name] = table.addInside(indirect(field.Type))
		if owner != of {
			embedded[owner.Name()] = append(embedded[owner.Name()], name)
		}
	})
	for group, fields := range groups {
		stored[group] = fields
	}
	for _, names := range embedded {
		sort.Strings(names)
	}
	if len(embedded) > 0 {
		stored["e"] = embedded
	}
	return stored
}

// When a field is written, as the groups of StoredStruct.
func presence(of reflect.Type, options string) string {
	omitted := strings.Contains(options, "omitempty")
	switch {
	case of.Kind() == reflect.Pointer && omitted:
		return "p"
	case of.Kind() == reflect.Pointer:
		return "n"
	case strings.Contains(options, "omitzero"), omitted && (of.Kind() != reflect.Struct):
		return "o"
	default:
		return "r"
	}
}

// Calls back for each field with a JSON name, also for those of embedded structs.
func eachField(of reflect.Type, visit func(field reflect.StructField, owner reflect.Type)) {
	for index := range of.NumField() {
		field := of.Field(index)
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		switch {
		case name == "-", !field.IsExported():
		case field.Anonymous && name == "":
			eachField(field.Type, func(inner reflect.StructField, _ reflect.Type) { visit(inner, field.Type) })
		default:
			visit(field, of)
		}
	}
}

// What the API server's defaulting does to a field that was zero: value as JSON, and how often. "" stands for no default, "!" for a
// value that was set and changed.
type defaults map[reflect.Type]map[string]map[string]int

const probes = 1000

// Fills an object with random values again and again, and looks at what the defaulting adds.
func (found defaults) probe(scheme *runtime.Scheme, object runtime.Object) {
	random := rand.New(rand.NewSource(1))
	for range probes {
		before := reflect.New(reflect.TypeOf(object).Elem())
		fill(random, before.Elem(), 5+random.Intn(95))
		after := before.Interface().(runtime.Object).DeepCopyObject()
		scheme.Default(after)
		found.compare(before.Elem(), reflect.ValueOf(after).Elem())
	}
}

// Sets about so many percent of what can be set.
func fill(random *rand.Rand, value reflect.Value, percent int) {
	if _, ok := special[value.Type().String()]; ok {
		return
	}
	full := random.Intn(100) < percent
	switch value.Kind() {
	case reflect.Pointer:
		if full {
			value.Set(reflect.New(value.Type().Elem()))
			fill(random, value.Elem(), percent)
		}
	case reflect.Struct:
		for index := range value.NumField() {
			if value.Field(index).CanSet() {
				fill(random, value.Field(index), percent)
			}
		}
	case reflect.Slice:
		if (full || random.Intn(2) == 0) && value.Type().Elem().Kind() != reflect.Uint8 {
			value.Set(reflect.MakeSlice(value.Type(), 1, 1))
			fill(random, value.Index(0), percent)
		}
	case reflect.Map:
		if item := value.Type().Elem(); full && (item == quantity.Type() || item.Kind() == reflect.String) {
			value.Set(reflect.MakeMap(value.Type()))
			text := reflect.ValueOf("a")
			if item != quantity.Type() {
				value.SetMapIndex(text.Convert(value.Type().Key()), text.Convert(item))
			} else {
				value.SetMapIndex(text.Convert(value.Type().Key()), quantity)
			}
		}
	case reflect.String:
		value.SetString(words[random.Intn(len(words))])
	case reflect.Bool:
		value.SetBool(random.Intn(2) == 0)
	case reflect.Int32, reflect.Int64:
		value.SetInt(int64(random.Intn(2)))
	}
}

// The last two are values on which a default depends.
var words = []string{"", "", "", "x", "x", "Container", "User"}

var quantity = reflect.ValueOf(resource.MustParse("1"))

func (found defaults) compare(before, after reflect.Value) {
	if _, ok := special[before.Type().String()]; ok {
		return
	}
	switch before.Kind() {
	case reflect.Pointer:
		if !before.IsNil() && !after.IsNil() {
			found.compare(before.Elem(), after.Elem())
		}
	case reflect.Slice:
		for index := range min(before.Len(), after.Len()) {
			found.compare(before.Index(index), after.Index(index))
		}
	case reflect.Struct:
		for index := range before.NumField() {
			field := before.Type().Field(index)
			if !field.IsExported() {
				continue
			}
			name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
			// A struct that is always there has defaults of its own.
			if name != "" && (field.Type.Kind() != reflect.Struct || special[field.Type.String()] != "") {
				found.count(before.Type(), name, outcome(before.Field(index), after.Field(index)))
			}
			found.compare(before.Field(index), after.Field(index))
		}
	}
}

func outcome(before, after reflect.Value) string {
	wasZero, isZero := empty(before), empty(after)
	switch {
	case wasZero && isZero:
		return ""
	case wasZero && indirect(after.Type()).String() == "v1.Time":
		return "!"
	case wasZero:
		text, err := json.Marshal(after.Interface())
		if err != nil {
			fail(err)
		}
		return string(text)
	case isZero, isScalar(before) && !reflect.DeepEqual(before.Interface(), after.Interface()):
		return "!"
	default:
		return "set"
	}
}

func isScalar(value reflect.Value) bool {
	_, ok := plain[indirect(value.Type()).Kind()]
	return ok
}

func empty(value reflect.Value) bool {
	if value.Kind() == reflect.Slice || value.Kind() == reflect.Map {
		return value.Len() == 0
	}
	return value.IsZero()
}

func (found defaults) count(of reflect.Type, name, outcome string) {
	if outcome == "set" {
		return
	}
	if found[of] == nil {
		found[of] = map[string]map[string]int{}
	}
	if found[of][name] == nil {
		found[of][name] = map[string]int{}
	}
	found[of][name][outcome]++
}

// Writes the defaults to the stored structs: those that never depend on anything as `d`, the names of all others as `c`.
func (table *types) addDefaults() {
	for of, index := range table.known {
		stored, ok := table.stored[index].(map[string]any)
		if !ok || of.Kind() != reflect.Struct {
			continue
		}
		constant := map[string]json.RawMessage{}
		depending := []string{}
		eachField(of, func(field reflect.StructField, owner reflect.Type) {
			name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
			outcomes := table.defaults[owner][name]
			_, sometimesNot := outcomes[""]
			if len(outcomes) == 0 || len(outcomes) == 1 && sometimesNot {
				return
			}
			if len(outcomes) > 1 {
				depending = append(depending, name)
				return
			}
			for value := range outcomes {
				if value == "!" {
					depending = append(depending, name)
				} else {
					constant[name] = json.RawMessage(value)
				}
			}
		})
		if len(constant) > 0 {
			stored["d"] = constant
		}
		if len(depending) > 0 {
			slices.Sort(depending)
			stored["c"] = depending
		}
	}
}
