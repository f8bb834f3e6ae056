/** The abstract state of one page, which both the model and a running kernel can show. */
package dev.pagetwin.checker.model.script.page;
