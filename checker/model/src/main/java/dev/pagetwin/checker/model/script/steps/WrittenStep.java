package dev.pagetwin.checker.model.script.steps;

import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.model.cex.CexException;
import dev.pagetwin.checker.model.cex.StepReader;
import dev.pagetwin.checker.model.cex.Word;
import dev.pagetwin.checker.model.cex.Words;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.compound.Bulk;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.op.vma.Mprotect;
import dev.pagetwin.spec.state.MmId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * One line of a {@link StepFile}. The arguments that the line omits are chosen when the step runs.
 *
 * @param line the line number, from 1
 * @param isCall whether the line stands for the whole call of its name. A numbered line, as pagetwin prints it, is one step
 * @param arguments the given values, by the argument's name
 * @param expected the given result, or null
 */
record WrittenStep(
        int line,
        OpKind kind,
        boolean isCall,
        Map<String, Word> arguments,
        @Nullable Result expected) {
    /** After the name of a call, this asks for its first step alone. */
    static final String BEGIN = ".begin";

    /** The arguments that have no obvious value. */
    private static final Set<String> REQUIRED = Set.of("tag", "data", "advice");

    /** Parses the words after the operation's name. */
    static WrittenStep parse(int line, boolean numbered, Word name, Words words) throws CexException {
        OpKind kind = kind(name);
        CallType call = WholeCalls.named(name.text());
        List<String> keys = kind.args().stream().map(OpKind.Arg::name).toList();
        Map<String, Word> arguments = new HashMap<>();
        Word word = words.next();
        while (!word.isEnd() && !word.is("=")) {
            String key = word.text().split("=", 2)[0];
            boolean ofStep = keys.contains(key) || key.equals(Raced.ARGUMENT);
            if (!ofStep
                    && call != null
                    && call.args().stream().anyMatch(arg -> arg.text().equals(key))) {
                throw word.unexpected(
                        "one of " + String.join("=, ", keys) + "=; for " + key + "=, make the call in a .litmus file");
            }
            word.assignTo(arguments, word.text().startsWith(Raced.ARGUMENT + "=") ? List.of(Raced.ARGUMENT) : keys);
            word = words.next();
        }
        for (String key : keys) {
            boolean required = REQUIRED.contains(key) || (key.equals("prot") && kind.type() == Mprotect.class);
            if (required && !arguments.containsKey(key)) {
                throw word.unexpected(key + "=");
            }
        }
        Word length = arguments.get("len");
        if (length != null && keys.contains("size")) {
            arguments.putIfAbsent("size", length);
        }
        Result expected = word.isEnd() ? null : result(words.phrase());
        boolean isCall = call != null && !numbered && !(expected instanceof Result.Rejected);
        return new WrittenStep(line, kind, isCall, arguments, expected);
    }

    /** The operation of a name, which may end in {@link #BEGIN}; or null. */
    static @Nullable OpKind named(String name) {
        String call = name.endsWith(BEGIN) ? name.substring(0, name.length() - BEGIN.length()) : name;
        return Ops.named(WholeCalls.named(call) == null ? name : call);
    }

    private static OpKind kind(Word name) throws CexException {
        OpKind kind = named(name.text());
        if (kind == null && WholeCalls.named(name.text()) != null) {
            throw name.unexpected(
                    "the call " + name.text(), "a step of pagetwin list ops; make that call in a .litmus file");
        }
        if (kind != null && Bulk.class.isAssignableFrom(kind.type())) {
            // Its guard does not say which arguments and bounds it needs, so they cannot be inferred.
            throw name.unexpected("a step of pagetwin list ops; bulk steps belong in a .cex file");
        }
        return kind == null ? StepReader.kind(name) : kind;
    }

    /** A value may be decimal, as in a litmus test. */
    private static Result result(Word phrase) throws CexException {
        return phrase.text().matches("1[0-5]")
                ? new Result.Value(Integer.parseInt(phrase.text()))
                : StepReader.result(phrase);
    }

    /** The process that takes the step. */
    String mm() {
        Word given = arguments.get("mm");
        return given == null ? MmId.of(0).symbol() : given.text();
    }
}
