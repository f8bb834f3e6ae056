package dev.pagetwin.spec.memory;

import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.memory.ExtendedMemory.ForkAdvice;
import dev.pagetwin.spec.memory.ExtendedMemory.MapFlag;
import dev.pagetwin.spec.memory.MemorySpecification.Page;
import java.util.EnumSet;
import java.util.Set;
import org.apiguardian.api.API;

/**
 * The errno or {@code si_code} with which Linux may refuse a call in one state, if memory does not run out. Of two
 * faults in one call it may report either, as POSIX allows: 6.12 and 7.3 check mremap in different orders.
 */
@API(status = API.Status.EXPERIMENTAL, since = "5.1")
public final class LinuxErrors {
    /** The names of C. */
    public enum Code {
        EINVAL,
        ENOMEM,
        EFAULT,
        EEXIST,
        EBUSY,
        SEGV_MAPERR,
        SEGV_ACCERR,
        SEGV_MTESERR
    }

    /** An argument that a system call can have, and a range of pages cannot. */
    public enum Oddity {
        NONE,
        /** The length ends in the first byte of its last page, and is rounded up. mremap's new one lacks a byte. */
        FIRST_BYTE,
        /** The length lacks a byte, and is rounded up. mremap's new one ends in the first byte of its last page. */
        LAST_BYTE,
        /** The address is not that of a page: {@code EINVAL}. */
        MISALIGNED,
        /** The same for mremap's new address. */
        MISALIGNED_TARGET,
        /** The length is 0. mprotect and madvise succeed, even on a hole. The others give {@code EINVAL}. */
        EMPTY,
        /** The same for mremap's new length. */
        EMPTY_TARGET;

        /** Whether the call then does nothing. */
        public boolean voidsCall() {
            return compareTo(MISALIGNED) >= 0;
        }
    }

    private final LinuxOutcomes process;
    private final Oddity oddity;

    /** The process must exist in {@code before}, and each range must be within its limits. */
    public LinuxErrors(MemorySpecification before, int pid, Oddity oddity) {
        process = new LinuxOutcomes(before, pid);
        this.oddity = oddity;
    }

    /** The codes of {@code mmap}. */
    public Set<Code> mmap(int page, int pages, Set<MapFlag> flags) {
        Set<Code> codes = munmap();
        if (flags.contains(MapFlag.NOREPLACE) && oddity != Oddity.EMPTY && mapped(page, pages) > 0) {
            codes.add(Code.EEXIST);
        }
        return codes;
    }

    /** The codes of {@code munmap}. */
    public Set<Code> munmap() {
        return oddity.voidsCall() ? EnumSet.of(Code.EINVAL) : EnumSet.noneOf(Code.class);
    }

    /** The codes of {@code mprotect} and {@code madvise}. */
    public Set<Code> change(int page, int pages) {
        if (oddity == Oddity.EMPTY) {
            return EnumSet.noneOf(Code.class);
        }
        Set<Code> codes = munmap();
        if (mapped(page, pages) < pages) {
            codes.add(Code.ENOMEM);
        }
        return codes;
    }

    /** The codes of {@code madvise} with advice for fork. */
    public Set<Code> advise(int page, int pages, ForkAdvice advice) {
        Set<Code> codes = change(page, pages);
        boolean hasShared = process.mapped(page, pages).values().stream().anyMatch(Page::isShared);
        if (advice == ForkAdvice.WIPEONFORK && oddity != Oddity.EMPTY && hasShared) {
            codes.add(Code.EINVAL);
        }
        return codes;
    }

    /** The codes of {@code mremap}. Unless it {@code mayMove}, a {@code to} other than the page is fixed. */
    public Set<Code> mremap(int page, int pages, int to, int newPages, boolean mayMove) {
        Set<Code> codes = munmap();
        if (mapped(page, 1) == 0) {
            codes.add(Code.EFAULT);
        }
        if (oddity == Oddity.EMPTY || oddity == Oddity.EMPTY_TARGET) {
            return codes;
        }
        boolean isFixed = !mayMove && to != page;
        boolean grows = newPages > pages;
        // mremap(2) allows this also where Linux shrinks without a look at the pages.
        if (!process.isOneVma(page, pages)) {
            codes.add(Code.EFAULT);
        }
        if (isFixed && to < page + pages && page < to + newPages) {
            codes.add(Code.EINVAL);
        }
        if (grows && !isFixed && !mayMove && mapped(page + pages, newPages - pages) > 0) {
            codes.add(Code.ENOMEM);
        }
        return codes;
    }

    /** The code of an access to each of the pages in turn. Only one that {@code checksTag} can fail its check. */
    public Set<Code> access(int page, int pages, Prot needed, boolean checksTag) {
        for (int number = page; number < page + pages; number++) {
            if (!(process.mapped(number, 1).get(number) instanceof Page mapping)) {
                return Set.of(Code.SEGV_MAPERR);
            }
            if (mapping.prot().compareTo(needed) < 0) {
                return Set.of(Code.SEGV_ACCERR);
            }
        }
        return checksTag ? Set.of(Code.SEGV_MTESERR) : Set.of();
    }

    /** The code of a {@code swapon} or {@code swapoff} that finds swap so already. */
    public static Set<Code> swap(boolean turnsOn) {
        return Set.of(turnsOn ? Code.EBUSY : Code.EINVAL);
    }

    private int mapped(int page, int pages) {
        return process.mapped(page, pages).size();
    }
}
