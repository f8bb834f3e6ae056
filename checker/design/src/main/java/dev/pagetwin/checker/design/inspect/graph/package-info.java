/** Reads, walks and hashes the Java objects in the fields of a user's design, by reflection. */
package dev.pagetwin.checker.design.inspect.graph;
