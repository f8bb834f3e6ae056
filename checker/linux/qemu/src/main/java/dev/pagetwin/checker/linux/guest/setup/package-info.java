/** Downloads and caches what booting a kernel needs: Debian packages verified by apt, and the guest programs. */
package dev.pagetwin.checker.linux.guest.setup;
