package v1beta1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// Community defines aliases for BGP communities, which BGPAdvertisements can use.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:resource:path=communities
type Community struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	Spec   CommunitySpec   `json:"spec,omitempty"`
	Status CommunityStatus `json:"status,omitempty"`
}

// CommunitySpec contains the aliases.
type CommunitySpec struct {
	// Communities are the aliases. Each name must be unique among all Community objects.
	//
	// +optional
	Communities []CommunityAlias `json:"communities,omitempty"`
}

// CommunityAlias is a name for a BGP community.
type CommunityAlias struct {
	// Name is the alias, such as "blackhole-upstream".
	Name string `json:"name"`

	// Value is a standard community such as "64512:100" (RFC 1997, two numbers from 0 to 65535), or a large community such
	// as "large:64512:1:2" (RFC 8092, three numbers from 0 to 4294967295).
	Value string `json:"value"`
}

// CommunityStatus is the status of a Community.
type CommunityStatus struct {
	// Conditions contain the condition Valid. If the object is invalid, Valid is False, and its message gives the reason. Most
	// mistakes are refused when the object is applied, but some appear later, for example when another object is deleted.
	//
	// +optional
	// +listType=map
	// +listMapKey=type
	Conditions []metav1.Condition `json:"conditions,omitempty"`

	// LastValid is Herald's record of the last valid version of this object. Herald uses that version while the current version is
	// invalid. Do not edit this field.
	//
	// +optional
	LastValid string `json:"lastValid,omitempty"`
}

// CommunityList is a list of Communities.
//
// +kubebuilder:object:root=true
type CommunityList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`

	Items []Community `json:"items"`
}
