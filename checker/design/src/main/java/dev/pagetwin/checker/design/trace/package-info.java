/** Records what a user's design does while a failure is replayed: its hooks, its service calls and its fields. */
package dev.pagetwin.checker.design.trace;
