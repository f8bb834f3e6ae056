/** Access to the host: subprocesses, directories and the cache. */
package dev.pagetwin.checker.common.host;
