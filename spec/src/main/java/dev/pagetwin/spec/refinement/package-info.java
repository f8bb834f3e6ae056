/** What a design may choose, and what it must promise. */
package dev.pagetwin.spec.refinement;
