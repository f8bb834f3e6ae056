/**
 * Reads a patch series and works out the files after each patch, without touching the user's tree. git decodes the
 * mails, and GNU patch applies them.
 */
package dev.pagetwin.checker.linux.series.patch;
