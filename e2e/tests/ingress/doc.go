// Package ingress runs the manual's recipe for a web application, with a real Traefik. Traefik has
// several Services, so that one fault tests both traffic policies over layer 2 and BGP.
package ingress
