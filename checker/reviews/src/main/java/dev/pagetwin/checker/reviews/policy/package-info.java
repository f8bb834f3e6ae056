/**
 * Compares allocation policies for dynamic tag storage. A {@code WorkloadSimulation} boots the reference's memory
 * manager with one {@code Policy}, and runs the programs of one {@code Workload} on it.
 */
package dev.pagetwin.checker.reviews.policy;
