/** The interface to distributed compute engines, and sharded random testing on top of it. */
package dev.pagetwin.checker.model.random.cluster;
