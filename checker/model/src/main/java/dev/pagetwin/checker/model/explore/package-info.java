/**
 * Models for the exhaustive search in {@link dev.pagetwin.checker.model.explore.engine}.
 * {@link dev.pagetwin.checker.model.explore.Exploration} searches the specification alone, or paired with an
 * implementation. The subclasses of {@link dev.pagetwin.checker.model.explore.TieModel} check the full code against the
 * small cores of the specification.
 */
package dev.pagetwin.checker.model.explore;
