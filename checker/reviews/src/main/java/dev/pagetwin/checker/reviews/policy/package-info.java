/**
 * Compares allocation policies for dynamic tag storage on the same workloads, checking each against the specification.
 */
package dev.pagetwin.checker.reviews.policy;
