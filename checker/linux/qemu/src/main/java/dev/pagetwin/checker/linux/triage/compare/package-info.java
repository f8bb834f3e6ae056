/** What a patch changes in behaviour, compared with its base. */
package dev.pagetwin.checker.linux.triage.compare;
