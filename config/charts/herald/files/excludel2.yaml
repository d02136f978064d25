# Network interfaces that are not used for layer 2 announcements: those of container runtimes and pod networks. The entries
# are regular expressions for interface names. spec.interfaces of an L2Advertisement selects among the remaining ones.
apiVersion: v1
kind: ConfigMap
metadata:
  name: metallb-excludel2
  namespace: metallb-system
data:
  excludel2.yaml: |
    announcedInterfacesToExclude:
    - ^docker.*
    - ^cbr.*
    - ^dummy.*
    - ^virbr.*
    - ^lxcbr.*
    - ^veth.*
    - ^lo$
    - ^cali.*
    - ^tunl.*
    - ^flannel.*
    - ^kube-ipvs.*
    - ^cni.*
    - ^nodelocaldns.*
    - ^lxc.*
    - ^vxlan(-v6)?\.calico$
    - ^bpf(in|out)\.cali$
    - ^cilium_.*
    - ^ovn-k8s-.*
    - ^ovn0$
    - ^kube-bridge$
    - ^br-[0-9a-f]{12}$
