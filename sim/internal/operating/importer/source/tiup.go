package source

import "raftkv/sim/internal/operating/importer/syntax"

// readTopology reads the PD and TiKV servers in a topology file of TiUP, and reports whether root
// is one. A server's own config overrides server_configs.
func (r *Reader) readTopology(root *syntax.Node, o origin) (found bool) {
	for _, name := range []string{"pd", "tikv"} {
		for _, server := range root.Get(name + "_servers").Items() {
			if server.Get("host") == nil {
				continue
			}
			at := o.at(server.Line)
			s := &Source{Position: at, Program: name, IsProcess: true, Container: &at}
			s.IsService = true
			found = true
			configs := []*syntax.Node{root.Get("server_configs." + name), server.Get("config")}
			if name == "tikv" { // PD's configuration contains the number of replicas
				configs = append(configs, root.Get("server_configs.pd"))
			}
			for _, config := range configs {
				if config.Is(syntax.Map) {
					s.Documents = append(s.Documents, Document{config, syntax.TOML, o})
				}
			}
			r.add(s)
		}
	}
	return found
}
