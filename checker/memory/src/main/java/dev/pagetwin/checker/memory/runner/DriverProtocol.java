package dev.pagetwin.checker.memory.runner;

import dev.pagetwin.checker.memory.Answer;
import dev.pagetwin.checker.memory.MemoryCall;
import dev.pagetwin.checker.memory.MemoryCall.Access;
import dev.pagetwin.checker.memory.MemoryCall.Advise;
import dev.pagetwin.checker.memory.MemoryCall.DontNeed;
import dev.pagetwin.checker.memory.MemoryCall.Exit;
import dev.pagetwin.checker.memory.MemoryCall.Fork;
import dev.pagetwin.checker.memory.MemoryCall.Ldg;
import dev.pagetwin.checker.memory.MemoryCall.Load;
import dev.pagetwin.checker.memory.MemoryCall.Mmap;
import dev.pagetwin.checker.memory.MemoryCall.Mprotect;
import dev.pagetwin.checker.memory.MemoryCall.Mremap;
import dev.pagetwin.checker.memory.MemoryCall.Munmap;
import dev.pagetwin.checker.memory.MemoryCall.OnRange;
import dev.pagetwin.checker.memory.MemoryCall.PageOut;
import dev.pagetwin.checker.memory.MemoryCall.Pointer;
import dev.pagetwin.checker.memory.MemoryCall.Read;
import dev.pagetwin.checker.memory.MemoryCall.Stg;
import dev.pagetwin.checker.memory.MemoryCall.Store;
import dev.pagetwin.checker.memory.MemoryCall.Swapoff;
import dev.pagetwin.checker.memory.MemoryCall.Swapon;
import dev.pagetwin.checker.memory.MemoryCall.Unit;
import dev.pagetwin.checker.memory.MemoryCall.Write;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.memory.ExtendedMemory.MapFlag;
import dev.pagetwin.spec.memory.Memory;
import java.util.List;
import java.util.regex.Pattern;

/**
 * The text between pagetwin and {@code driver.c}. A call is a line with a letter and hexadecimal numbers, of which the
 * first is the process. A last line has a dot, the mode and a checksum. The answers are words, in lines from {@code @@}
 * to a semicolon.
 */
final class DriverProtocol {
    static final Pattern ANSWERS = Pattern.compile("@@ ([\\w ]+) ;");
    static final String QUIT = "\nQ\n";

    /** The bits of a mode. */
    static final int EACH_ANSWER_AT_ONCE = 1;

    static final int IN_THIS_PROCESS = 2;
    static final int IN_A_WORKER = 4;
    static final int LAST_OF_WORKER = 8;

    private static final int NUMBERS = 7;
    private static final String SWAPPED_OUT = "out_";

    private final StringBuilder text = new StringBuilder();
    private final int pageSize;
    private int sum;

    private DriverProtocol(int pageSize) {
        this.pageSize = pageSize;
    }

    static String request(List<MemoryCall> calls, int pageSize, int mode) {
        DriverProtocol request = new DriverProtocol(pageSize);
        ProcessTree processes = new ProcessTree();
        for (MemoryCall call : calls) {
            request.add(call);
            // The pages of a process are gone only when its parent has waited for it.
            if (call instanceof Exit(int pid) && processes.parentOf(pid) instanceof Integer parent) {
                request.line('Z', parent);
            }
            processes.follow(call);
        }
        request.line('.', mode, request.sum);
        return request.text.toString();
    }

    private void add(MemoryCall call) {
        switch (call) {
            case Mmap mmap ->
                onRange(
                        'M',
                        mmap,
                        bitsOf(mmap.prot(), mmap.tagged()),
                        bitOf(mmap.flags().contains(MapFlag.SHARED)),
                        bitOf(mmap.flags().contains(MapFlag.NOREPLACE)));
            case Munmap munmap -> onRange('U', munmap, 0, 0, 0);
            case Mprotect mprotect -> onRange('P', mprotect, bitsOf(mprotect.prot(), mprotect.tagged()), 0, 0);
            case Mremap mremap ->
                onRange(
                        'R',
                        mremap,
                        Bytes.newLength(mremap).in(pageSize),
                        Bytes.target(mremap).in(pageSize),
                        bitOf(mremap.mayMove()));
            case DontNeed dontNeed -> onRange('D', dontNeed, 0, 0, 0);
            case MemoryCall.ByDevice _ -> throw new IllegalArgumentException("a kernel's chain has no device");
            case PageOut pageOut -> onRange('O', pageOut, 0, 0, 0);
            case Advise advise -> onRange('A', advise, advise.advice().ordinal(), 0, 0);
            case Fork(int pid, int child) -> line('F', pid, child);
            case Exit(int pid) -> line('X', pid);
            case Swapon(), Swapoff() -> line('Y', 0, bitOf(call instanceof Swapon));
            case Load(Pointer pointer) -> at('L', pointer, 0);
            case Store(Pointer pointer, int value) -> at('S', pointer, value & 0xff);
            case Ldg(Pointer pointer) -> at('G', pointer, 0);
            case Stg(Pointer pointer) -> at('T', pointer, 0);
            case Read read -> span('C', read, 0, 0);
            case Write write ->
                span('W', write, write.pattern().seed(), write.pattern().run());
        }
    }

    private void onRange(char letter, OnRange call, int third, int fourth, int fifth) {
        line(
                letter,
                call.caller(),
                Bytes.start(call).in(pageSize),
                Bytes.length(call).in(pageSize),
                third,
                fourth,
                fifth);
    }

    private void at(char letter, Pointer pointer, int value) {
        line(letter, pointer.pid(), pointer.page() * pageSize + pointer.offset(), topByteOf(pointer), value);
    }

    private void span(char letter, Access call, int seed, int run) {
        int unit = call.unit() == Unit.BYTE ? 1 : Memory.GRANULE;
        line(letter, call.caller(), call.pointer().page(), call.pointer().offset(), call.length(), unit, seed, run);
    }

    static int topByteOf(Pointer pointer) {
        return (int) (pointer.value() >>> 56);
    }

    private static int bitsOf(Prot prot, boolean tagged) {
        return bitOf(prot.readable()) | bitOf(prot.writable()) << 1 | bitOf(tagged) << 2;
    }

    private static int bitOf(boolean holds) {
        return holds ? 1 : 0;
    }

    /** A serial console is slow, so a 0 has no digit, and needs no space at the end. */
    private void line(char letter, int... numbers) {
        text.append(letter);
        sum = 31 * sum + letter;
        int spaces = 0;
        for (int i = 0; i < NUMBERS; i++) {
            int number = i < numbers.length ? numbers[i] : 0;
            sum = 31 * sum + number;
            spaces++;
            if (number != 0) {
                text.repeat(' ', spaces).append(Integer.toHexString(number));
                spaces = 0;
            }
        }
        text.append('\n');
    }

    /** @throws NumberFormatException if the word is damaged */
    static Answer answerOf(MemoryCall call, String word) {
        if (!Character.isDigit(word.charAt(0))) {
            if (word.startsWith(SWAPPED_OUT)) {
                return new Answer.SwappedOut(Integer.parseInt(word.substring(SWAPPED_OUT.length())));
            }
            return word.equals("moved") ? Answer.MOVED : new Answer.Failure(word);
        }
        return switch (call) {
            case Load _ -> new Answer.Value((byte) Integer.parseInt(word));
            case Ldg _ -> new Answer.Value(Integer.parseInt(word));
            case Read _ -> new Answer.Checksum(Integer.parseUnsignedInt(word));
            default -> Answer.DONE;
        };
    }

    /** The inverse of {@link #answerOf}. */
    static String wordOf(Answer answer) {
        return switch (answer) {
            case Answer.Value(int value) -> String.valueOf(value & 0xff);
            case Answer.Checksum(int value) -> Integer.toUnsignedString(value);
            case Answer.Failure(String name) -> name;
            case Answer.Moved _ -> "moved";
            case Answer.Silence(boolean hasDied) -> hasDied ? "the end of the process" : "no answer";
            default -> "0";
        };
    }
}
