package webhook

import (
	"encoding/json"
	"fmt"
	"net/http"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
)

// conversionPath is the URL path of the conversion webhook in the CRD of BGPPeers. It is the same
// as in MetalLB.
const conversionPath = "/convert"

// serveConversion converts BGPPeers between v1beta1 and v1beta2 for the API server:
// https://kubernetes.io/docs/tasks/extend-kubernetes/custom-resources/custom-resource-definition-versioning/#webhook-conversion
// The ConversionReview itself can be v1 or v1beta1, which have the same fields. The response has
// the version of the request.
func serveConversion(w http.ResponseWriter, r *http.Request) {
	var review apiextensionsv1.ConversionReview
	if err := json.NewDecoder(r.Body).Decode(&review); err != nil || review.Request == nil {
		http.Error(w, "not a ConversionReview with a request", http.StatusBadRequest)
		return
	}
	review.Response, review.Request = convert(review.Request), nil
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Connection", "close") // the admission handler also closes the connection; Register explains why
	_ = json.NewEncoder(w).Encode(review) // fails only if the client has closed the connection
}

func convert(request *apiextensionsv1.ConversionRequest) *apiextensionsv1.ConversionResponse {
	response := &apiextensionsv1.ConversionResponse{UID: request.UID, Result: metav1.Status{Status: metav1.StatusSuccess}}
	for i, object := range request.Objects {
		converted, err := withVersion(object.Raw, request.DesiredAPIVersion)
		if err != nil {
			response.ConvertedObjects = nil
			response.Result = metav1.Status{Status: metav1.StatusFailure, Message: fmt.Sprintf("object %d: %s", i, err)}
			return response
		}
		response.ConvertedObjects = append(response.ConvertedObjects, runtime.RawExtension{Raw: converted})
	}
	return response
}

// withVersion returns the object with another apiVersion. Both versions have the same fields, so
// nothing else changes.
func withVersion(object []byte, version string) ([]byte, error) {
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(object, &fields); err != nil {
		return nil, err
	}
	if fields == nil {
		return nil, fmt.Errorf("want a JSON object, got %.20q", object)
	}
	fields["apiVersion"], _ = json.Marshal(version) // cannot fail for a string
	return json.Marshal(fields)
}
