/**
 * Random differential testing of a small part of a full-size simulated kernel, under a background workload whose pages
 * are verified too.
 */
package dev.pagetwin.checker.large;
