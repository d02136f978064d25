package main

import (
	"context"
	"fmt"
	"slices"
	"strings"

	authorizationv1 "k8s.io/api/authorization/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

type permission = authorizationv1.ResourceAttributes

// permissionsToLook are needed to find installations, and to wait for pods.
var permissionsToLook = []permission{
	{Verb: "list", Group: "apps", Resource: "deployments"},
	{Verb: "list", Group: "apps", Resource: "daemonsets"},
	{Verb: "list", Resource: "pods", Namespace: namespace},
}

func permissionsToInstall(m manifest) []permission {
	return slices.Concat(permissionsOn(m, "create", "patch", "get"), permissionsOn(retired(), "delete", "get"), permissionsToLook, []permission{
		{Verb: "list", Resource: "nodes"},
		{Verb: "create", Resource: "pods", Namespace: namespace},
		{Verb: "deletecollection", Resource: "pods", Namespace: namespace},
		{Verb: "get", Resource: "secrets", Namespace: namespace},
	})
}

func permissionsToRemove(m manifest) []permission {
	return slices.Concat(permissionsOn(m, "delete", "get"), permissionsToLook, []permission{
		{Verb: "list", Resource: "services"},
		{Verb: "patch", Resource: "services", Subresource: "status"},
	})
}

func permissionsOn(m manifest, verbs ...string) (permissions []permission) {
	for _, verb := range verbs {
		for _, object := range m {
			resource := resourceOf(object)
			p := permission{Verb: verb, Group: resource.Group, Resource: resource.Resource, Namespace: object.GetNamespace()}
			if !slices.Contains(permissions, p) {
				permissions = append(permissions, p)
			}
		}
	}
	return permissions
}

// checkPermissions prevents that a command stops halfway.
func (c *cluster) checkPermissions(ctx context.Context, permissions []permission) error {
	var denied []string
	for _, p := range permissions {
		review := &authorizationv1.SelfSubjectAccessReview{Spec: authorizationv1.SelfSubjectAccessReviewSpec{ResourceAttributes: &p}}
		review, err := c.client.AuthorizationV1().SelfSubjectAccessReviews().Create(ctx, review, metav1.CreateOptions{})
		if err != nil {
			return c.explain("check your permissions", err)
		}
		if !review.Status.Allowed {
			denied = append(denied, p.Verb+" "+p.Resource)
		}
	}
	if denied != nil {
		return problem{fmt.Sprintf("no permission: the user of context %q may not %s", c.context, firstFew(denied)), permissionRemedy}
	}
	return nil
}

// firstFew joins the start of a list that can be long.
func firstFew(items []string) string {
	const limit = 3
	if len(items) <= limit {
		return strings.Join(items, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(items[:limit], ", "), len(items)-limit)
}
