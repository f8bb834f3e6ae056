package dev.pagetwin.checker.jqwik.memory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Named.named;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.pagetwin.checker.jqwik.Jqwik;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.memory.Memory;
import dev.pagetwin.spec.memory.Memory.Limits;
import dev.pagetwin.spec.memory.MemorySpecification;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Bugs that show only at one offset, length, page number or count. */
@Tag("slow")
class SizeBugsTest {
    private static final Limits SMALL = new Limits(4, 64, 16, 64);
    private static final Limits LARGE = new Limits(16, 1 << 17, 16, 0);

    static Stream<Arguments> bugs() {
        return Stream.of(
                bug("a store zeroes the next byte", 4, () -> new Forwarding(SMALL) {
                    @Override
                    public void store(int pid, long pointer, byte value) {
                        super.store(pid, pointer, value);
                        zero(pid, Memory.address(pointer) + 1);
                    }
                }),
                bug("stg zeroes the tag that shares its byte", 4, () -> new Forwarding(SMALL) {
                    @Override
                    public void stg(int pid, long pointer) {
                        super.stg(pid, pointer);
                        super.stg(pid, Memory.address(pointer) ^ GRANULE);
                    }
                }),
                bug("fork misses one byte", 4, () -> new Forwarding(SMALL) {
                    @Override
                    public void fork(int pid, int child) {
                        super.fork(pid, child);
                        real.copy().pagesOf(child).keySet().forEach(page -> zero(child, Memory.pointer(page, 1234, 0)));
                    }
                }),
                bug("loadRange leaves out a page of zeros", 2, () -> new Forwarding.Copying(SMALL) {
                    @Override
                    public void loadRange(int pid, long pointer, byte[] bytes) {
                        byte[] copy = bytes.clone();
                        super.loadRange(pid, pointer, copy);
                        if (!Arrays.equals(copy, new byte[copy.length])) {
                            System.arraycopy(copy, 0, bytes, 0, copy.length);
                        }
                    }
                }),
                bug("storeRange stops at the end of a page", 3, () -> new Forwarding.Copying(SMALL) {
                    @Override
                    public void storeRange(int pid, long pointer, byte[] bytes) {
                        real.copy().storeRange(pid, pointer, bytes);
                        int inPage = PAGE - (int) (Memory.address(pointer) % PAGE);
                        super.storeRange(pid, pointer, Arrays.copyOf(bytes, Math.min(bytes.length, inPage)));
                    }
                }),
                bug("stgRange zeroes the rest of its last byte", 4, () -> new Forwarding.Copying(SMALL) {
                    @Override
                    public void stgRange(int pid, long pointer, byte[] tags) {
                        super.stgRange(pid, pointer, tags);
                        long next = Memory.address(pointer) / GRANULE + tags.length;
                        if (tags.length > 0 && next % 2 == 1) {
                            real.stg(pid, next * GRANULE);
                        }
                    }
                }),
                bug("storeRange ends after 16 pages", 3, () -> new Forwarding.Copying(SMALL) {
                    @Override
                    public void storeRange(int pid, long pointer, byte[] bytes) {
                        super.storeRange(pid, pointer, Arrays.copyOf(bytes, Math.min(bytes.length, 16 * PAGE)));
                    }
                }),
                bug("loadRange refuses an empty array", 1, () -> new Forwarding.Copying(SMALL) {
                    @Override
                    public void loadRange(int pid, long pointer, byte[] bytes) {
                        if (bytes.length == 0) {
                            throw new Refused(Reason.SEGV, "empty");
                        }
                        super.loadRange(pid, pointer, bytes);
                    }
                }),
                bug("munmap of 24 pages leaves one", 3, () -> new Forwarding(SMALL) {
                    @Override
                    public void munmap(int pid, int page, int pages) {
                        super.munmap(pid, page, pages == 24 && isMapped(pid, page + 23L) ? 23 : pages);
                    }
                }),
                bug("mprotect stops at the end of a table", 3, () -> new Forwarding(LARGE) {
                    @Override
                    public void mprotect(int pid, int page, int pages, Prot prot, boolean tagged) {
                        super.pageOut(pid, page, pages);
                        super.mprotect(pid, page, Math.min(pages, 512 - page % 512), prot, tagged);
                    }
                }),
                bug("dontNeed ends after one batch", 4, () -> new Forwarding(LARGE) {
                    @Override
                    public void dontNeed(int pid, int page, int pages) {
                        super.pageOut(pid, page, pages);
                        super.dontNeed(pid, page, Math.min(pages, 64));
                    }
                }),
                bug("a move loses the page at 65,536", 4, () -> new Forwarding(LARGE) {
                    @Override
                    public void mremap(int pid, int page, int pages, int to, int newPages) {
                        super.mremap(pid, page, pages, to, newPages);
                        if (to != page && to < 1 << 16 && to + newPages > 1 << 16) {
                            super.dontNeed(pid, 1 << 16, 1);
                        }
                    }
                }),
                bug("the sixteenth process gets no data", 4, () -> new Forwarding(LARGE) {
                    @Override
                    public void fork(int pid, int child) {
                        super.fork(pid, child);
                        if (real.pids().size() == 16) {
                            real.copy().pagesOf(child).keySet().forEach(page -> real.dontNeed(child, page, 1));
                        }
                    }
                }));
    }

    private static Arguments bug(String name, int statements, Supplier<Memory> boot) {
        return arguments(named(name, boot), statements);
    }

    @ParameterizedTest
    @MethodSource("bugs")
    void isFoundAndShrunkToJavaThatRepeatsIt(Supplier<Memory> boot, int statements, @TempDir Path temp)
            throws Exception {
        Jqwik.Result result = Contracts.run(boot, 1, 1000, temp);

        assertThat(Contracts.statementsOf(result)).as(result.message()).hasSizeBetween(1, statements);
        Consumer<Memory> pasted = Contracts.compile(result.message(), temp);
        assertThatThrownBy(() -> pasted.accept(boot.get())).isInstanceOfAny(AssertionError.class, Memory.Refused.class);
        pasted.accept(new MemorySpecification(boot.get().limits()));
    }
}
