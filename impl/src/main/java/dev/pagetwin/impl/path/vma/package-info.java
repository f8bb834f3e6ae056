/** Chapter 2: the calls that change VMAs and their PTEs: mmap, munmap, exit, madvise, mprotect, mremap and mlock. */
package dev.pagetwin.impl.path.vma;
