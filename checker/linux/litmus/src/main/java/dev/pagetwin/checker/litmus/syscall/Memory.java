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
 * What a program can see of memory: the state of the specification of whole system calls, which is separate from the
 * module {@code spec}. Immutable. Linux often has a choice, as after {@code MADV_FREE}, so each page has a set of
 * possible contents, which a read narrows.
 */
public final class Memory {
    public static final int PROCESSES = Arg.MM.max() + 1;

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

    /** The size of the test range, and of the file. */
    public int pages() {
        return file.size();
    }

    public boolean usesHugetlb() {
        return setup.has(Arg.HUGETLB);
    }

    /** An unchecked program may make undefined calls, so the VMAs in this state are only a guess. */
    public boolean isUnchecked() {
        return setup.has(Arg.UNCHECKED);
    }

    /** Every value of {@code file=} but the default, memfd, is on a disk. */
    boolean hasDiskFile() {
        return setup.has(Arg.FILE);
    }

    boolean mapsDiskFile(Vma vma) {
        return vma.fileBacked() && hasDiskFile();
    }

    /** Whether the specification says what this call does here. That does not depend on the contents of pages. */
    public boolean defines(Call call) {
        Rule rule = call.rule();
        return ExecutorLimits.hasValidArguments(this, call)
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

    Page firstPageOf(Range range) {
        return pageAt(range.mm(), range.va());
    }

    List<Page> pagesOfProcess(int mm) {
        return processes.get(mm);
    }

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

    Memory withEachPageChanged(Range range, UnaryOperator<Page> change) {
        return withPages(range, i -> change.apply(pageAt(range.mm(), range.va() + i)));
    }

    private Range wholeProcess(int mm) {
        return new Range(mm, 0, pagesOfProcess(mm).size());
    }

    // ---- the file

    Set<Content> fileContents(int offset) {
        return file.get(offset);
    }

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

    Memory withFileContents(int offset, int len, UnaryOperator<Set<Content>> change) {
        return new Memory(setup, processes, replaced(file, offset, len, i -> change.apply(fileContents(offset + i))));
    }

    /** As in POSIX, a private mapping may or may not see the write, since the kernel may have copied the page. */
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

    /** For two states with the same VMAs, either of which may be the true one. */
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
