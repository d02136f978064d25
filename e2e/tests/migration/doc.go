// Package migration tests the migration from MetalLB and back. Package standin stands in for MetalLB.
package migration
