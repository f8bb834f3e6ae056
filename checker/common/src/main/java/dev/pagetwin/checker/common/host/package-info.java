/** Access to the host: subprocesses, files, directories and resources. */
package dev.pagetwin.checker.common.host;
