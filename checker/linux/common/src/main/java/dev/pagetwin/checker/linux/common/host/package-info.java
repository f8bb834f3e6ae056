/** Helpers for work on the host: a sandbox for programs, the cache and its checksums, and tables in resources. */
package dev.pagetwin.checker.linux.common.host;
