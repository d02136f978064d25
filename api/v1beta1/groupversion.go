// Package v1beta1 is the metallb.io/v1beta1 API. Users configure Herald with IPAddressPools, advertisements, BGPPeers and
// so on. Herald reports its state in the other kinds.
//
// The comments on the fields are the user's reference: `kubectl explain` shows them. The validation markers become schema
// and CEL rules in the CRDs, so that the API server itself refuses most mistakes. The API server limits the cost of CEL rules, so a list
// with rules for its items needs a maximum length: 100,000 addresses, 256 communities. The lists are atomic, as in MetalLB.
// If they were sets, server-side apply could not remove the items that date from before a migration from MetalLB.
//
// +kubebuilder:object:generate=true
// +groupName=metallb.io
package v1beta1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// GroupVersion is the group and version of this API.
var GroupVersion = schema.GroupVersion{Group: "metallb.io", Version: "v1beta1"}

var builder = runtime.NewSchemeBuilder(addKnownTypes)

// AddToScheme adds the kinds of this package to a scheme.
var AddToScheme = builder.AddToScheme

func addKnownTypes(scheme *runtime.Scheme) error {
	scheme.AddKnownTypes(GroupVersion,
		&IPAddressPool{}, &IPAddressPoolList{},
		&L2Advertisement{}, &L2AdvertisementList{},
		&BGPAdvertisement{}, &BGPAdvertisementList{},
		&BGPPeer{}, &BGPPeerList{},
		&BFDProfile{}, &BFDProfileList{},
		&Community{}, &CommunityList{},
		&ServiceL2Status{}, &ServiceL2StatusList{},
		&ServiceBGPStatus{}, &ServiceBGPStatusList{},
		&BGPSessionState{}, &BGPSessionStateList{},
		&ConfigurationState{}, &ConfigurationStateList{},
	)
	metav1.AddToGroupVersion(scheme, GroupVersion)
	return nil
}
