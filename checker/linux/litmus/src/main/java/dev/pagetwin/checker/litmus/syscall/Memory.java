package dev.pagetwin.checker.litmus.syscall;

import dev.pagetwin.checker.litmus.syscall.page.Content;
import dev.pagetwin.checker.litmus.syscall.page.Page;
import dev.pagetwin.checker.litmus.syscall.page.PageValue;
import dev.pagetwin.checker.litmus.syscall.page.Sets;
import dev.pagetwin.checker.litmus.syscall.page.Vma;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * What a test program can see of memory: the pages of each of its processes, and the pages of its one file. Immutable.
 * This is the state of the system call specification, which says what whole calls may return. It is separate from the
 * module {@code spec}, which models the steps inside the kernel.
 *
 * <p>The state holds a <em>set</em> of possible contents for each page, since Linux often has a choice: after
 * {@code MADV_FREE}, for example, a page holds its old data or zeros. A read narrows that set. The {@link Rule} of each
 * call computes the next state with the methods of this class.
 *
 * <p>A {@link Content} is the data and tags of one page. For each page of the file, the state has a set of contents.
 * For each {@link Page} of a process, it has a VMA and a set of {@link PageValue}s. Such a value is either a content of
 * the process's own, or says "look in the file". For example, a private mapping of the file begins with {look in the
 * file}. After a store of 7 it has {own content 7}.
 *
 * <p>{@code mm} is the number of a process, and {@code va} is the number of a page in the address range under test.
 */
public final class Memory {
    /** The most processes that a program has at a time. */
    public static final int PROCESSES = Arg.MM.max() + 1;

    /** The program's settings, which never change. They are written like a call, in the program's first line. */
    private final Call setup;

    /** The pages of each process; empty for a process that does not exist. */
    private final List<List<Page>> processes;

    /** For each page of the file, the contents that it may have. */
    private final List<Set<Content>> file;

    private Memory(Call setup, List<List<Page>> processes, List<Set<Content>> file) {
        this.setup = setup;
        this.processes = processes;
        this.file = file;
    }

    /** The state at the start: only the first process exists, it has nothing mapped, and the file holds zeros. */
    public static Memory initial(Call setup) {
        int pages = setup.get(Arg.PAGES);
        List<List<Page>> noProcesses = Collections.nCopies(PROCESSES, List.of());
        List<Set<Content>> zeroFile = Collections.nCopies(pages, Set.of(Content.ZERO));
        return new Memory(setup, noProcesses, zeroFile).withProcess(/* mm= */ 0, Collections.nCopies(pages, Page.HOLE));
    }

    public Call setup() {
        return setup;
    }

    /** The number of pages in the address range under test. The file has the same number. */
    public int pages() {
        return file.size();
    }

    /** Whether each page of the program is a hugetlb page. */
    public boolean usesHugetlb() {
        return setup.has(Arg.HUGETLB);
    }

    /**
     * Whether the program is unchecked ({@link Arg#UNCHECKED}). Such a program may make calls that the specification
     * does not define, so the VMAs in this state are only a guess.
     */
    public boolean isUnchecked() {
        return setup.has(Arg.UNCHECKED);
    }

    /** Whether the program's file is on a disk. Every value of {@code file=} but the default, memfd, is. */
    boolean hasDiskFile() {
        return setup.has(Arg.FILE);
    }

    boolean mapsDiskFile(Vma vma) {
        return vma.fileBacked() && hasDiskFile();
    }

    /**
     * Whether the specification says what this call does in this state. That depends on the settings, the processes and
     * their VMAs, but not on the contents of pages.
     */
    public boolean defines(Call call) {
        Rule rule = call.rule();
        return ExecutorLimits.hasValidArguments(this, call)
                // The conditions that Linux sets, and then those that the specification adds.
                && rule.precondition().test(this, call)
                && rule.specificationCovers().test(this, call);
    }

    // ---- the pages of processes

    public boolean isAlive(int mm) {
        return !processes.get(mm).isEmpty();
    }

    public Vma vma(int mm, int va) {
        return pageAt(mm, va).vma();
    }

    Page pageAt(int mm, int va) {
        return processes.get(mm).get(va);
    }

    /** The first page of a range. */
    Page firstPageOf(Range range) {
        return pageAt(range.mm(), range.va());
    }

    List<Page> pagesOfProcess(int mm) {
        return processes.get(mm);
    }

    /** Everything that a page of a process may hold now, whether or not its VMA lets the process see it. */
    public Set<Content> possibleContents(int mm, int va) {
        Page page = pageAt(mm, va);
        // Reclaim may discard a page at any time after MADV_FREE, or in a MAP_DROPPABLE mapping.
        return Sets.flatMap(page.valuesAfterPossibleReclaim(), value -> possibleContents(page.vma(), value));
    }

    /** The contents behind one value: its own content, or else whatever the file may hold at the VMA's offset. */
    Set<Content> possibleContents(Vma vma, PageValue value) {
        Content ownContent = value.anon(); // the anonymous page's content; null means "look in the file"
        return ownContent == null ? fileContents(vma.offset()) : Set.of(ownContent);
    }

    /** Whether the VMA of every page in a range passes the test. */
    boolean allVmasMatch(Range range, Predicate<Vma> test) {
        for (int va = range.va(); va < range.end(); va++) {
            if (!test.test(vma(range.mm(), va))) {
                return false;
            }
        }
        return true;
    }

    Memory withProcess(int mm, List<Page> pages) {
        return new Memory(setup, replaced(processes, mm, /* count= */ 1, _ -> pages), file);
    }

    /** This state with new pages in a range; the function takes the index within the range. */
    Memory withPages(Range range, IntFunction<Page> page) {
        return withProcess(range.mm(), replaced(pagesOfProcess(range.mm()), range.va(), range.len(), page));
    }

    /** This state with a change applied to each page of a range. */
    Memory withEachPageChanged(Range range, UnaryOperator<Page> change) {
        return withPages(range, i -> change.apply(pageAt(range.mm(), range.va() + i)));
    }

    private Range wholeProcess(int mm) {
        return new Range(mm, 0, pagesOfProcess(mm).size());
    }

    // ---- the file

    /** The contents that one page of the file may have. */
    Set<Content> fileContents(int offset) {
        return file.get(offset);
    }

    /**
     * This state with a change applied to every page, in any process, that maps one of the {@code len} pages of the
     * file from {@code offset} on.
     */
    Memory withFileMappingsChanged(int offset, int len, UnaryOperator<Page> change) {
        UnaryOperator<Page> changeIfAffected = page -> mapsFileRange(page, offset, len) ? change.apply(page) : page;
        Memory memory = this;
        for (int mm = 0; mm < PROCESSES; mm++) {
            memory = memory.withEachPageChanged(wholeProcess(mm), changeIfAffected);
        }
        return memory;
    }

    private static boolean mapsFileRange(Page page, int offset, int len) {
        Vma vma = page.vma();
        return vma.fileBacked() && vma.offset() >= offset && vma.offset() < offset + len;
    }

    /** This state with other possible contents for some pages of the file. The pages of processes stay as they are. */
    Memory withFileContents(int offset, int len, UnaryOperator<Set<Content>> change) {
        return new Memory(setup, processes, replaced(file, offset, len, i -> change.apply(fileContents(offset + i))));
    }

    /**
     * This state after a write to {@code len} pages of the file. As in POSIX, a private mapping may or may not see the
     * write, since the kernel may have copied the page for that mapping earlier. For example, if the write changes 3 to
     * 5, a private mapping goes from {look in the file} to {look in the file, own content 3}.
     */
    Memory afterFileWrite(int offset, int len, UnaryOperator<Content> change) {
        Memory withPossibleCopies = withFileMappingsChanged(offset, len, this::possiblyCopied);
        return withPossibleCopies.withFileContents(offset, len, contents -> Sets.map(contents, change));
    }

    /** Adds to a privately mapped page the possibility that the kernel has copied it from the file by now. */
    private Page possiblyCopied(Page page) {
        if (page.vma().shared()) {
            return page;
        }
        return page.withAlternatives(Sets.flatMap(page.values(), value -> privateCopies(page.vma(), value)));
    }

    private Set<PageValue> privateCopies(Vma vma, PageValue value) {
        return Sets.map(
                possibleContents(vma, value),
                content -> new PageValue(content, /* lazyFree= */ false, value.writeProtected()));
    }

    // ---- two states

    /** Whether two states have the same processes, each with the same VMAs. */
    boolean hasSameVmas(Memory other) {
        for (int mm = 0; mm < PROCESSES; mm++) {
            if (isAlive(mm) != other.isAlive(mm)) {
                return false;
            }
            for (int va = 0; va < pagesOfProcess(mm).size(); va++) {
                if (!vma(mm, va).equals(other.vma(mm, va))) {
                    return false;
                }
            }
        }
        return true;
    }

    /**
     * Merges two states that have the same VMAs, for when either state may be the true one. Each page gets the union of
     * its possible contents.
     */
    Memory unionWith(Memory other) {
        List<Set<Content>> mergedFile =
                replaced(file, /* first= */ 0, pages(), i -> Sets.union(fileContents(i), other.fileContents(i)));
        Memory merged = new Memory(setup, processes, mergedFile);
        for (int mm = 0; mm < PROCESSES; mm++) {
            merged = merged.withProcess(mm, unionOfPages(pagesOfProcess(mm), other.pagesOfProcess(mm)));
        }
        return merged;
    }

    private static List<Page> unionOfPages(List<Page> pages, List<Page> others) {
        List<Page> merged = new ArrayList<>(pages.size());
        for (int va = 0; va < pages.size(); va++) {
            merged.add(pages.get(va).withAlternatives(others.get(va).values()));
        }
        return merged;
    }

    /** Returns a copy of a list with {@code count} elements from {@code first} on replaced. */
    private static <T> List<T> replaced(List<T> list, int first, int count, IntFunction<T> element) {
        List<T> copy = new ArrayList<>(list);
        for (int i = 0; i < count; i++) {
            copy.set(first + i, element.apply(i));
        }
        return copy;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Memory memory && processes.equals(memory.processes) && file.equals(memory.file);
    }

    @Override
    public int hashCode() {
        return Objects.hash(processes, file);
    }
}
