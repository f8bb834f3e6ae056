/** The templates and the stylesheet that all HTML reports share. */
package dev.pagetwin.checker.common.html;
