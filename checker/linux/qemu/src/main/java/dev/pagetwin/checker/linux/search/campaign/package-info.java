/** A search beyond one process: saved to disk, or spread over a cluster. */
package dev.pagetwin.checker.linux.search.campaign;
