/**
 * Models for the exhaustive search in {@link dev.pagetwin.checker.model.explore.engine}: the specification alone, or
 * paired with an implementation.
 */
package dev.pagetwin.checker.model.explore;
