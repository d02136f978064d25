package webhook

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// postConversion sends a request to the conversion webhook and returns the status code and the answer.
func postConversion(t *testing.T, body string) (int, map[string]any) {
	t.Helper()
	recorder := httptest.NewRecorder()
	request := httptest.NewRequestWithContext(t.Context(), http.MethodPost, conversionPath, strings.NewReader(body))
	serveConversion(recorder, request)
	var answer map[string]any
	_ = json.Unmarshal(recorder.Body.Bytes(), &answer) // an error message is not JSON
	return recorder.Code, answer
}

func TestBGPPeersAreConvertedWithoutLosingAField(t *testing.T) {
	for _, review := range []string{"v1", "v1beta1"} {
		code, answer := postConversion(t, `{"kind": "ConversionReview", "apiVersion": "apiextensions.k8s.io/`+review+`", "request": {
			"uid": "4711", "desiredAPIVersion": "metallb.io/v1beta1", "objects": [
				{"apiVersion": "metallb.io/v1beta2", "kind": "BGPPeer", "metadata": {"name": "tor"}, "spec": {"myASN": 4294967295, "interface": "eth0"}},
				{"apiVersion": "metallb.io/v1beta1", "kind": "BGPPeer"}]}}`)
		want := map[string]any{
			"kind": "ConversionReview", "apiVersion": "apiextensions.k8s.io/" + review, "response": map[string]any{
				"uid": "4711", "result": map[string]any{"metadata": map[string]any{}, "status": "Success"}, "convertedObjects": []any{
					map[string]any{
						"apiVersion": "metallb.io/v1beta1", "kind": "BGPPeer", "metadata": map[string]any{"name": "tor"},
						"spec": map[string]any{"myASN": 4294967295.0, "interface": "eth0"},
					},
					map[string]any{"apiVersion": "metallb.io/v1beta1", "kind": "BGPPeer"},
				},
			},
		}
		if diff := cmp.Diff(want, answer); code != http.StatusOK || diff != "" {
			t.Errorf("status %d, answer (-want +got):\n%s", code, diff)
		}
	}
}

func TestInvalidConversionRequestsAreRefused(t *testing.T) {
	for _, body := range []string{"", "nonsense", "{}", `{"request": 1}`} {
		if code, _ := postConversion(t, body); code != http.StatusBadRequest {
			t.Errorf("%q: status %d, want %d", body, code, http.StatusBadRequest)
		}
	}
	_, answer := postConversion(t, `{"request": {"uid": "1", "desiredAPIVersion": "v1", "objects": [{}, [1]]}}`)
	response, _ := answer["response"].(map[string]any)
	if result, _ := response["result"].(map[string]any); result["status"] != "Failure" || response["convertedObjects"] != nil || response["uid"] != "1" {
		t.Errorf("answer to an invalid object: %v", answer)
	}
}
