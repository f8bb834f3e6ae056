package example;

import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.memory.Memory;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * A real kernel as a {@link Memory}, through the program {@code src/main/c/memory.c}. This class refuses only what
 * means nothing to a kernel: a process without a number, and an address outside the program's range.
 */
public final class LinuxMemory implements Memory {
    /** As in the C program. A host has more RAM than all processes can map. */
    private static final Limits LIMITS = new Limits(4, 1024, 4 * 1024, 0);

    private final Set<Feature> lacks;
    private final Set<Integer> pids = new HashSet<>(Set.of(0));
    private final Process program;
    private final Writer requests;
    private final BufferedReader answers;

    /**
     * Starts the program.
     *
     * @param lacks must have {@code SWAP}, since the host's swap is not a test's to turn off
     * @throws UncheckedIOException if the command does not start
     */
    public LinuxMemory(List<String> command, Set<Feature> lacks) {
        this.lacks = lacks;
        try {
            program = new ProcessBuilder(command).redirectErrorStream(true).start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        requests = program.outputWriter();
        answers = program.inputReader();
    }

    @Override
    public Limits limits() {
        return LIMITS;
    }

    @Override
    public Set<Feature> lacks() {
        return lacks;
    }

    @Override
    public void mmap(int pid, int page, int pages, Prot prot, boolean tagged) {
        onRange("mmap", pid, page, pages, prot.ordinal(), tagged ? 1 : 0);
    }

    @Override
    public void munmap(int pid, int page, int pages) {
        onRange("munmap", pid, page, pages, 0, 0);
    }

    @Override
    public void mprotect(int pid, int page, int pages, Prot prot, boolean tagged) {
        onRange("mprotect", pid, page, pages, prot.ordinal(), tagged ? 1 : 0);
    }

    @Override
    public void mremap(int pid, int page, int pages, int to, int newPages) {
        requireRange(to, newPages);
        onRange("mremap", pid, page, pages, to, newPages);
    }

    @Override
    public void dontNeed(int pid, int page, int pages) {
        onRange("dontNeed", pid, page, pages, 0, 0);
    }

    @Override
    public void pageOut(int pid, int page, int pages) {
        onRange("pageOut", pid, page, pages, 0, 0);
    }

    @Override
    public void fork(int pid, int child) {
        require(child >= 0 && child < LIMITS.processes() && !pids.contains(child), "the child's number");
        send("fork", pid, child, 0, 0, 0);
        pids.add(child);
    }

    @Override
    public void exit(int pid) {
        require(pid != 0, "process 0 stays");
        send("exit", pid, 0, 0, 0, 0);
        pids.remove(pid);
    }

    /** @throws UnsupportedOperationException always */
    @Override
    public void swapon() {
        throw new UnsupportedOperationException();
    }

    /** @throws UnsupportedOperationException always */
    @Override
    public void swapoff() {
        throw new UnsupportedOperationException();
    }

    @Override
    public byte load(int pid, long pointer) {
        return (byte) access("load", pid, pointer, 0);
    }

    @Override
    public void store(int pid, long pointer, byte value) {
        access("store", pid, pointer, value);
    }

    @Override
    public int ldg(int pid, long pointer) {
        return access("ldg", pid, pointer, 0);
    }

    @Override
    public void stg(int pid, long pointer) {
        access("stg", pid, pointer, 0);
    }

    /** The other processes end with the first one. */
    @Override
    public void close() {
        program.destroy();
    }

    private void onRange(String call, int pid, int page, int pages, int third, int fourth) {
        requireRange(page, pages);
        send(call, pid, page, pages, third, fourth);
    }

    private int access(String call, int pid, long pointer, int value) {
        if (pids.contains(pid) && Memory.address(pointer) / PAGE >= LIMITS.pages()) {
            throw new Refused(Reason.SEGV, "beyond the last page");
        }
        // Only arm64 ignores the top byte.
        return send(call, pid, lacks.contains(Feature.TAGS) ? Memory.address(pointer) : pointer, value, 0, 0);
    }

    private int send(String call, int pid, long first, int second, int third, int fourth) {
        require(pids.contains(pid), "no such process");
        String answer;
        try {
            requests.write(call + " " + pid + " " + first + " " + second + " " + third + " " + fourth + "\n");
            requests.flush();
            answer = answers.readLine();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return switch (answer) {
            case null -> throw new IllegalStateException("the program has ended");
            case "INVALID", "SEGV", "TAG_CHECK", "NO_MEMORY" -> throw new Refused(Reason.valueOf(answer), call);
            default -> Integer.parseInt(answer);
        };
    }

    private static void requireRange(int page, int pages) {
        require(page >= 0 && pages >= 1 && pages <= LIMITS.pages() - page, "the range");
    }

    private static void require(boolean condition, String detail) {
        if (!condition) {
            throw new Refused(Reason.INVALID, detail);
        }
    }
}
