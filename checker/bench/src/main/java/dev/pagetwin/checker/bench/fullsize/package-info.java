/** Times the reference implementation beside plain collections, for processes of real sizes. */
package dev.pagetwin.checker.bench.fullsize;
