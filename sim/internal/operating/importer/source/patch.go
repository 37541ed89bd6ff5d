package source

import (
	"slices"
	"strings"

	"raftkv/sim/internal/operating/importer/syntax"
)

// applyFirst is the advice for a patch that is not supported.
const applyFirst = "apply the patches, and import the result"

// rejectPatches rejects a configuration of Kustomize or kubeadm that patches its manifests, and
// reports whether root is one.
func (r *Reader) rejectPatches(root *syntax.Node, o origin, name string) bool {
	patches := root.Get("patches.directory", "spec.kubeadmConfigSpec.initConfiguration.patches")
	if strings.HasPrefix(strings.ToLower(name), "kustomization") {
		patches = root.Get("patches", "patchesStrategicMerge", "patchesJson6902")
	}
	if patches != nil {
		r.reject(o.at(patches.Line), "the patches of Kustomize and kubeadm are not supported; %s",
			applyFirst)
	}
	return patches != nil
}

// isJSONPatch reports whether root is a list of operations as in RFC 6902.
func isJSONPatch(root *syntax.Node) bool {
	return root.Is(syntax.List) && root.Get("op") != nil && root.Get("path") != nil
}

// readJSONPatch reads each operation that sets a flag of Talos's etcd as a strategic merge patch.
func (r *Reader) readJSONPatch(root *syntax.Node, o origin) {
	const flags = "/cluster/etcd/extraArgs/"
	for _, operation := range root.Items() {
		op := operation.Get("op").Text()
		target := operation.Get("path").Text() + "/"
		isTalos := strings.HasPrefix(target, "/cluster/") || strings.HasPrefix(target, "/machine/")
		setsFlags := strings.HasPrefix(target, flags) || strings.HasPrefix(flags, target)
		value := operation.Get("value")

		switch {
		case op == "test", isTalos && !setsFlags:
		case !isTalos || value == nil:
			r.reject(o.at(operation.Line), "the operation %q on %s is not supported; %s", op,
				operation.Get("path").Text(), applyFirst)
		default:
			n := *value
			for _, key := range slices.Backward(strings.Split(strings.Trim(target, "/"), "/")) {
				child := n
				child.Key = key
				n = syntax.Node{Kind: syntax.Map, Line: n.Line, Children: []*syntax.Node{&child}}
			}
			if !r.readEtcdArguments(&n, o) {
				r.add(&Source{Position: o.at(operation.Line), Program: "etcd", IsTalos: true})
			}
			r.Sources[len(r.Sources)-1].ReplacesFlags = strings.HasPrefix(flags, target)
		}
	}
}
