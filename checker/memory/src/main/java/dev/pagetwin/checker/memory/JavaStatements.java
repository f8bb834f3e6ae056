package dev.pagetwin.checker.memory;

import dev.pagetwin.checker.memory.MemoryCall.Advise;
import dev.pagetwin.checker.memory.MemoryCall.Exit;
import dev.pagetwin.checker.memory.MemoryCall.Fork;
import dev.pagetwin.checker.memory.MemoryCall.Mmap;
import dev.pagetwin.checker.memory.MemoryCall.Mprotect;
import dev.pagetwin.checker.memory.MemoryCall.Mremap;
import dev.pagetwin.checker.memory.MemoryCall.Pointer;
import dev.pagetwin.checker.memory.MemoryCall.Read;
import dev.pagetwin.checker.memory.MemoryCall.Store;
import dev.pagetwin.checker.memory.MemoryCall.Swapoff;
import dev.pagetwin.checker.memory.MemoryCall.Swapon;
import dev.pagetwin.checker.memory.MemoryCall.Write;
import dev.pagetwin.checker.memory.MemoryMismatch.Evidence;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Prints a mismatch as Java for a {@code MemoryContract}. Calls whose numbers rise evenly become a loop. */
public final class JavaStatements {
    private static final int LONGEST_BODY = 4;
    private static final int FEWEST_TURNS = 3;

    /** @param format has a {@code %s} for each number */
    private record Template(String format, List<Integer> numbers) {
        Template(String format, Integer... numbers) {
            this(format, List.of(numbers));
        }

        Template then(Template next) {
            List<Integer> joined = new ArrayList<>(numbers);
            joined.addAll(next.numbers);
            return new Template(format + next.format, joined);
        }

        Template then(String text, Integer... more) {
            return then(new Template(text, more));
        }

        /** The statement in a loop over {@code i}, whose second turn is {@code next}. */
        String text(Template next) {
            return format.formatted(IntStream.range(0, numbers.size())
                    .mapToObj(i -> term(numbers.get(i), next.numbers.get(i) - numbers.get(i)))
                    .toArray());
        }

        private static String term(int first, int step) {
            String multiple = Math.abs(step) == 1 ? "i" : Math.abs(step) + " * i";
            return step == 0 ? String.valueOf(first) : "(" + first + (step > 0 ? " + " : " - ") + multiple + ")";
        }

        boolean continues(Template first, Template second, int turn) {
            return format.equals(first.format)
                    && format.equals(second.format)
                    && IntStream.range(0, numbers.size())
                            .allMatch(i -> numbers.get(i)
                                    == first.numbers.get(i) + turn * (second.numbers.get(i) - first.numbers.get(i)));
        }
    }

    private JavaStatements() {}

    /** A line for each statement. They fail as long as the bug is there, and the last says how. */
    public static List<String> of(MemoryMismatch mismatch) {
        List<Template> statements = new ArrayList<>();
        for (int i = 0; i < mismatch.calls().size(); i++) {
            MemoryCall call = mismatch.calls().get(i);
            Answer answer = mismatch.answers().get(i);
            statements.add(
                    call instanceof Mremap mremap && mremap.mayMove() && !(answer instanceof Answer.Refusal)
                            ? expecting(
                                    new Answer.Value(answer.equals(Answer.MOVED) ? 1 : 0),
                                    callOf(call).then(" ? 1 : 0"))
                            : expecting(answer, callOf(call)));
        }
        Evidence evidence = mismatch.evidence();
        Evidence query = evidence instanceof Evidence.Thrown thrown ? thrown.query() : evidence;
        Template last = switch (query) {
            case Evidence.Leak _ -> new Template("MemoryContract.expect(0, memory.inUse().orElseThrow());");
            case Evidence.BrokenBlock(int pid, int page, String _) ->
                new Template("MemoryContract.expectWholeBlock(memory, %s, %s);", pid, page);
            case null, default -> statements.removeLast();
        };
        String finding = switch (evidence) {
            case Evidence.WrongAnswer(Answer.Contents(ByteBuffer found), List<Answer> allowed)
            when allowed.getFirst() instanceof Answer.Contents(ByteBuffer right) -> {
                int index = right.mismatch(found);
                Template element = callOf(mismatch.calls().getLast()).then("[%s]", index);
                last = expecting(new Answer.Value(right.get(index)), element);
                yield "expected " + right.get(index) + ", found " + found.get(index);
            }
            case Evidence.WrongAnswer(Answer found, List<Answer> allowed) ->
                allowed.stream().map(Answer::toString).distinct().collect(Collectors.joining(" or ", "expected ", ""))
                        + ", found " + found;
            case Evidence.Thrown thrown -> "found " + thrown.error();
            case Evidence.Hang(long millis) -> "found no answer within " + millis + " ms";
            case Evidence.Leak(long inUse) -> "expected 0, found " + inUse;
            case Evidence.BrokenBlock block -> "expected a whole block, found " + block.frames();
        };
        List<String> lines = fold(statements);
        // javac reads a Unicode escape even in a comment.
        lines.add(last.text(last) + " // " + finding.replaceAll("\\R", " ").replace("\\u", "\\\\u"));
        return lines;
    }

    private static Template expecting(Answer answer, Template call) {
        return switch (answer) {
            case Answer.Refusal refusal ->
                new Template("MemoryContract.expectRefusal(Memory.Reason." + refusal + ", () -> ")
                        .then(call)
                        .then(");");
            case Answer.Value(int value) ->
                new Template("MemoryContract.expect(%s, ", value).then(call).then(");");
            default -> call.then(";");
        };
    }

    private static Template callOf(MemoryCall call) {
        boolean needsArray = call instanceof Read || call instanceof Write;
        boolean isExtended = Ability.EXTENDED.stream().anyMatch(ability -> ability.isNeededBy(call));
        String receiver = isExtended ? "((ExtendedMemory) memory)." : "memory.";
        if (call instanceof MemoryCall.ByDevice) {
            receiver = "((Devices) memory).";
        }
        Template start =
                new Template(needsArray ? "MemoryContract." + call.name() + "(memory, " : receiver + call.name() + "(");
        Template where = switch (call) {
            case MemoryCall.OnRange onRange ->
                new Template(
                        "%s, %s, %s",
                        onRange.range().pid(),
                        onRange.range().page(),
                        onRange.range().pages());
            case MemoryCall.Access access -> pointerOf(access.pointer());
            case Fork(int pid, int child) -> new Template("%s, %s", pid, child);
            case Exit(int pid) -> new Template("%s", pid);
            case Swapon(), Swapoff() -> new Template("");
        };
        Template rest = switch (call) {
            case Mmap mmap -> new Template(", Prot." + mmap.prot() + ", " + mmap.tagged() + flagsOf(mmap));
            case Advise advise -> new Template(", ExtendedMemory.ForkAdvice." + advise.advice());
            case MemoryCall.ByDevice device -> new Template(", Devices.Action." + device.action());
            case Mprotect mprotect -> new Template(", Prot." + mprotect.prot() + ", " + mprotect.tagged());
            case Mremap mremap -> new Template(", %s, %s", mremap.to(), mremap.newPages());
            case Store store -> new Template(", (byte) %s", store.value());
            case Read read -> new Template(", %s", read.length());
            case Write write ->
                new Template(
                        ", %s, %s, %s",
                        write.length(), write.pattern().seed(), write.pattern().run());
            default -> new Template("");
        };
        return start.then(where).then(rest).then(")");
    }

    private static String flagsOf(Mmap mmap) {
        return mmap.flags().isEmpty()
                ? ""
                : mmap.flags().stream()
                        .sorted()
                        .map(flag -> "ExtendedMemory.MapFlag." + flag)
                        .collect(Collectors.joining(", ", ", java.util.Set.of(", ")"));
    }

    private static Template pointerOf(Pointer pointer) {
        String highBits = pointer.highBits() == 0 ? "" : " | 0x" + Long.toHexString(pointer.highBits()) + "L";
        return new Template(
                "%s, Memory.pointer(%s, %s, %s)" + highBits,
                pointer.pid(),
                pointer.page(),
                pointer.offset(),
                pointer.tag());
    }

    private static List<String> fold(List<Template> statements) {
        List<String> lines = new ArrayList<>();
        List<Template> rest = statements;
        while (!rest.isEmpty()) {
            int body = 1;
            while (body <= LONGEST_BODY && turns(rest, body) < FEWEST_TURNS) {
                body++;
            }
            if (body > LONGEST_BODY) {
                lines.add(rest.getFirst().text(rest.getFirst()));
                rest = rest.subList(1, rest.size());
                continue;
            }
            int turns = turns(rest, body);
            List<String> texts = new ArrayList<>();
            for (int i = 0; i < body; i++) {
                texts.add(rest.get(i).text(rest.get(body + i)));
            }
            // A lambda needs a variable that does not change.
            String head = texts.stream().anyMatch(text -> text.contains("->"))
                    ? "for (int i : java.util.stream.IntStream.range(0, " + turns + ").toArray())"
                    : "for (int i = 0; i < " + turns + "; i++)";
            lines.add(head + " { " + String.join(" ", texts) + " }");
            rest = rest.subList(body * turns, rest.size());
        }
        return lines;
    }

    /** How often the first statements repeat, with each number changing by a fixed step. */
    private static int turns(List<Template> statements, int body) {
        int index = 2 * body;
        while (index < statements.size()
                && statements
                        .get(index)
                        .continues(statements.get(index % body), statements.get(body + index % body), index / body)) {
            index++;
        }
        return index / body;
    }
}
