apiVersion: metallb.io/v1beta1
kind: BGPAdvertisement
metadata: {namespace: metallb-system, name: wan}
spec: {ipAddressPools: [lan], terminatingEndpoints: use}
