package bgp

import (
	"reflect"
	"slices"
	"testing"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

// A new field of Attributes fails this test until each step on its way to the router knows it.
func TestEachAttributeReachesTheRouter(t *testing.T) {
	for _, field := range reflect.VisibleFields(reflect.TypeFor[lb.Attributes]()) {
		one := route("192.0.2.1/32", attributesWith(t, field, 1))
		if !merged(one, one).Equal(one) {
			t.Errorf("mergeRoutes loses %s", field.Name)
		}
		for _, value := range []int{0, 2} {
			other := route("192.0.2.1/32", attributesWith(t, field, value))
			if one.Equal(other) {
				t.Errorf("Attributes.Equal ignores %s", field.Name)
			}
			if groupKey(one) == groupKey(other) {
				t.Errorf("groupKey ignores %s", field.Name)
			}
			if slices.Equal(encoded(t, one), encoded(t, other)) {
				t.Errorf("no UPDATE has %s", field.Name)
			}
			if !reflect.DeepEqual(merged(one, other), merged(other, one)) {
				t.Errorf("the %s of mergeRoutes depends on the order", field.Name)
			}
		}
	}
}

// attributesWith sets one field. The value 0 leaves it empty.
func attributesWith(t *testing.T, field reflect.StructField, value int) (a lb.Attributes) {
	t.Helper()
	if value != 0 {
		setField(t, reflect.ValueOf(&a).Elem().FieldByIndex(field.Index), value)
	}
	return a
}

func setField(t *testing.T, v reflect.Value, value int) {
	t.Helper()
	switch {
	case v.CanInt():
		v.SetInt(int64(value))
	case v.CanUint():
		v.SetUint(uint64(value))
	case v.Kind() == reflect.Bool:
		v.SetBool(value == 1)
	case v.Kind() == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		setField(t, v.Elem(), value)
	case v.Kind() == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		setField(t, v.Index(0), value)
	case v.Kind() == reflect.Struct:
		setField(t, v.Field(0), value)
	default:
		t.Fatalf("cannot set a %s", v.Type())
	}
}

// merged returns the route of two Services that share an address.
func merged(a, b lb.Route) lb.Route {
	all := plan.NewRoutes()
	all.Set(lb.ServiceKey{Name: "a"}, []lb.AdvertisedRoute{{Peers: []lb.PeerName{"tor"}, Route: a}})
	all.Set(lb.ServiceKey{Name: "b"}, []lb.AdvertisedRoute{{Peers: []lb.PeerName{"tor"}, Route: b}})
	return all.Sessions([]lb.Peer{{Name: "tor"}})[0].Routes[0]
}

// encoded returns what an external and an internal router get.
func encoded(t *testing.T, r lb.Route) (out []byte) {
	t.Helper()
	for _, internal := range []bool{false, true} {
		rib := dualStackRIB()
		rib.encoder.negotiated.internal = internal
		updates, _ := rib.set([]lb.Route{r})
		for message, err := range updates {
			if err != nil {
				t.Fatal(err)
			}
			out = append(out, message...)
		}
	}
	return out
}

func TestTheFullestValidRouteSurvivesADrain(t *testing.T) {
	a := lb.Attributes{
		Communities: []lb.Community{lb.GracefulShutdown}, Prepend: 11, MED: new(uint32(1)),
		Weight: 1, Backup: true, Terminating: true,
	}
	for i := range uint32(lb.MaxCommunityBytes / 12) {
		a.LargeCommunities = append(a.LargeCommunities, lb.LargeCommunity{Local2: i})
	}
	rib := dualStackRIB()
	rib.encoder.asn = 4200000000
	rib.encoder.negotiated.fourOctetASN = false
	updates, pending := rib.set([]lb.Route{route("2001:db8:51::1/128", a)})
	if pending != 0 {
		t.Error("the route is not sent")
	}
	for message, err := range updates {
		if err != nil || len(message) > maxMessageLength {
			t.Errorf("a message of %d bytes, error %v", len(message), err)
		}
	}
}
