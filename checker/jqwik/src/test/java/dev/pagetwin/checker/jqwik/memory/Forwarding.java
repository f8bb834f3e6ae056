package dev.pagetwin.checker.jqwik.memory;

import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.memory.Memory;
import dev.pagetwin.spec.memory.MemorySpecification;
import dev.pagetwin.spec.memory.MemorySpecification.Page;

/** The specification with the default methods on ranges, for a subclass that changes one thing. */
class Forwarding implements Memory {
    final MemorySpecification real;

    Forwarding(Limits limits) {
        real = new MemorySpecification(limits);
    }

    /** The same with methods that copy. */
    static class Copying extends Forwarding {
        Copying(Limits limits) {
            super(limits);
        }

        @Override
        public void loadRange(int pid, long pointer, byte[] bytes) {
            real.loadRange(pid, pointer, bytes);
        }

        @Override
        public void storeRange(int pid, long pointer, byte[] bytes) {
            real.storeRange(pid, pointer, bytes);
        }

        @Override
        public void ldgRange(int pid, long pointer, byte[] tags) {
            real.ldgRange(pid, pointer, tags);
        }

        @Override
        public void stgRange(int pid, long pointer, byte[] tags) {
            real.stgRange(pid, pointer, tags);
        }
    }

    boolean isMapped(int pid, long page) {
        return real.exists(pid) && page == (int) page && real.pagesOf(pid).containsKey((int) page);
    }

    /** Zeroes a byte behind the program's back, if its page is writable. */
    void zero(int pid, long address) {
        if (real.pagesOf(pid).get((int) (address / PAGE)) instanceof Page page && page.prot() == Prot.RW) {
            real.storeRange(pid, address, new byte[1]);
        }
    }

    @Override
    public Limits limits() {
        return real.limits();
    }

    @Override
    public void mmap(int pid, int page, int pages, Prot prot, boolean tagged) {
        real.mmap(pid, page, pages, prot, tagged);
    }

    @Override
    public void munmap(int pid, int page, int pages) {
        real.munmap(pid, page, pages);
    }

    @Override
    public void mprotect(int pid, int page, int pages, Prot prot, boolean tagged) {
        real.mprotect(pid, page, pages, prot, tagged);
    }

    @Override
    public void mremap(int pid, int page, int pages, int to, int newPages) {
        real.mremap(pid, page, pages, to, newPages);
    }

    @Override
    public void dontNeed(int pid, int page, int pages) {
        real.dontNeed(pid, page, pages);
    }

    @Override
    public void pageOut(int pid, int page, int pages) {
        real.pageOut(pid, page, pages);
    }

    @Override
    public void fork(int pid, int child) {
        real.fork(pid, child);
    }

    @Override
    public void exit(int pid) {
        real.exit(pid);
    }

    @Override
    public void swapon() {
        real.swapon();
    }

    @Override
    public void swapoff() {
        real.swapoff();
    }

    @Override
    public byte load(int pid, long pointer) {
        return real.load(pid, pointer);
    }

    @Override
    public void store(int pid, long pointer, byte value) {
        real.store(pid, pointer, value);
    }

    @Override
    public int ldg(int pid, long pointer) {
        return real.ldg(pid, pointer);
    }

    @Override
    public void stg(int pid, long pointer) {
        real.stg(pid, pointer);
    }
}
