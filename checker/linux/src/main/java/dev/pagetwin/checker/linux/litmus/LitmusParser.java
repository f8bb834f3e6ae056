package dev.pagetwin.checker.linux.litmus;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.observe.Answer;
import dev.pagetwin.checker.linux.vm.Protocol;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import dev.pagetwin.spec.syscall.Content;
import dev.pagetwin.spec.syscall.Errno;
import dev.pagetwin.spec.syscall.Errors;
import dev.pagetwin.spec.syscall.Limits;
import dev.pagetwin.spec.syscall.Memory;
import dev.pagetwin.spec.syscall.Program;
import dev.pagetwin.spec.syscall.Step;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reads one litmus test. It builds every case, so that each mistake shows before a kernel is built. */
final class LitmusParser {
    private static final Pattern WORD = Pattern.compile("\\S+");
    private static final Pattern VARIABLE = Pattern.compile("\\$\\w*");
    private static final List<String> CLAIMS =
            Stream.of(Claim.Kind.values()).map(Output::lower).toList();
    private static final List<String> CALLS =
            Stream.of(CallType.values()).map(CallType::text).toList();

    /** Leaves room for the calls that a sweep adds. */
    private static final int MAX_CALLS = Protocol.MAX_CALLS / 2;

    /** In calls: how far before an undefined call its cause is looked for. */
    private static final int REMEDY_DISTANCE = 20;

    /** Lines and columns count from 1. */
    private record Word(int line, int column, String text) {}

    private final String name;
    private final Map<String, List<String>> variables = new LinkedHashMap<>();
    private final Map<String, Word> unused = new LinkedHashMap<>();
    private final List<String> labels = new ArrayList<>();
    private final List<List<Word>> calls = new ArrayList<>();
    private final List<List<Word>> claims = new ArrayList<>();
    private List<Word> setup = List.of();
    private List<Map<String, String>> combinations = List.of(Map.of());

    /** Those of the case that is being built. */
    private Map<String, String> values = Map.of();

    LitmusParser(String name) {
        this.name = name;
    }

    Litmus parse(String text) {
        List<String> lines = text.lines().toList();
        for (int i = 0; i < lines.size(); i++) {
            int line = i + 1;
            List<Word> words = WORD.matcher(lines.get(i).split("#", -1)[0])
                    .results()
                    .map(found -> new Word(line, found.start() + 1, found.group()))
                    .toList();
            if (!words.isEmpty()) {
                take(words);
            }
        }
        expect(!calls.isEmpty(), new Word(lines.size() + 1, 1, "the end of the file"), "a call such as mmap");
        List<Litmus.Case> cases = combinations.stream().map(this::build).toList();
        values = Map.of();
        unused.values().forEach(word -> expect(false, word, "a variable that a call uses, as $" + word.text));
        String question = lines.stream()
                .takeWhile(line -> line.startsWith("#"))
                .map(line -> line.substring(1).strip())
                .takeWhile(line -> !line.isEmpty())
                .collect(Collectors.joining(" "));
        return new Litmus(
                name,
                question,
                labels,
                calls.stream().map(LitmusParser::text).toList(),
                cases,
                claims.stream().map(words -> claim(words, cases)).toList());
    }

    private void take(List<Word> words) {
        Word first = words.get(0);
        if (first.text.equals("for")) {
            declare(words);
        } else if (CLAIMS.contains(first.text)) {
            claims.add(words);
        } else if (first.text.equals(CallType.SETUP.text())) {
            expect(setup.isEmpty() && calls.isEmpty(), first, "only one, before the calls");
            setup = words;
        } else {
            expect(!first.text.equals("cex"), first, "calls with no header; pagetwin replay runs a counterexample");
            boolean labelled = first.text.matches("\\d+|\\w+:");
            String label = labelled ? first.text.replace(":", "") : Integer.toString(calls.size() + 1);
            expect(
                    !labels.contains(label),
                    new Word(first.line, first.column, "a second call " + label),
                    "another name, as in a: read");
            expect(!labelled || words.size() > 1, word(words, 1), "a call such as mmap");
            expect(calls.size() < MAX_CALLS, first, "at most " + Phrases.count(MAX_CALLS, "call"));
            labels.add(label);
            calls.add(words.subList(labelled ? 1 : 0, words.size()));
        }
    }

    private void declare(List<Word> words) {
        Word variable = word(words, 1);
        expect(
                variable.text.matches("[A-Za-z]\\w*") && !variables.containsKey(variable.text),
                variable,
                "a new name, as in for n in 1..4");
        expect(word(words, 2).text.equals("in"), word(words, 2), "in");
        String given = words.size() > 4 ? text(words.subList(3, words.size())).replace(", ", ",") : word(words, 3).text;
        List<String> all = at(word(words, 3), () -> Ranges.expand(given)).stream()
                .distinct()
                .toList();
        expect(
                (long) combinations.size() * all.size() <= Litmus.MAX_CASES,
                words.get(3),
                "at most " + Phrases.count(Litmus.MAX_CASES, "case") + " in all");
        variables.put(variable.text, all);
        unused.put(variable.text, variable);
        combinations = combinations.stream()
                .flatMap(earlier -> all.stream().map(value -> {
                    Map<String, String> more = new LinkedHashMap<>(earlier);
                    more.put(variable.text, value);
                    return more;
                }))
                .toList();
    }

    private Litmus.Case build(Map<String, String> combination) {
        values = combination;
        Call settings = setup.isEmpty() ? Call.of(CallType.SETUP) : call(setup);
        List<Call> made = new ArrayList<>(calls.stream().map(this::call).toList());
        int preempted = swept(Arg.DELAY);
        if (setup.stream().noneMatch(word -> word.text.startsWith("pages="))) {
            // Variant drains the LRU batches with a page that nothing maps.
            int pages =
                    made.stream().mapToInt(LitmusParser::pages).max().orElse(1) + (preempted == Litmus.NO_CALL ? 0 : 1);
            settings = settings.with(Arg.PAGES, Math.min(pages, Arg.PAGES.max()));
        }
        if (!Limits.consistent(settings)) {
            throw mistake(
                    setup.get(0),
                    "found " + settings
                            + ", expected settings that go together; handler, pool and file=text need unchecked=yes");
        }
        Memory memory = Memory.initial(settings);
        for (int i = 0; i < made.size(); i++) {
            memory = checkAlone(memory, made, i);
        }
        Program program = new Program(settings, made);
        checkRaces(program);
        return new Litmus.Case(combination, program, swept(Arg.FAIL_NTH), preempted);
    }

    private static int pages(Call call) {
        return Math.max(
                Math.max(call.va(), call.get(Arg.OFF)) + call.len(),
                call.destination().end());
    }

    /** Returns the VMAs after a call. If it must fail, it gets its {@link Arg#ERROR}. */
    private Memory checkAlone(Memory memory, List<Call> made, int index) {
        Call call = made.get(index);
        Word whole = whole(index);
        expect(call.type() != CallType.SETUP, whole, "a call such as mmap");
        expect(memory.alive(call.mm()), whole, "a process that exists; fork child=B creates B");
        expect(pages(call) <= memory.pages(), whole, "pages within the setup's pages=" + memory.pages());
        expect(
                call.get(Arg.GRANULE) + call.get(Arg.GRANULES) <= Content.GRANULES,
                whole,
                "granules below " + Content.GRANULES);
        expect(
                !call.has(Arg.DELAY) || call.has(Arg.RACE) || call.has(Arg.KILL),
                whole,
                "race= or kill=yes with a delay");
        expect(
                index + call.get(Arg.RACE) < made.size(),
                whole,
                Phrases.count(call.get(Arg.RACE), "more call") + " for the second thread");
        made.set(index, memory.unchecked() || call.has(Arg.ERROR) ? call : Errors.expecting(memory, call));
        Memory after = new Step(made.get(index).with(Arg.RACE, 0)).predict(memory);
        if (after == null) {
            throw mistake(
                    whole,
                    "found " + whole.text + ", expected "
                            + remedy(new Program(memory.setup(), made.subList(0, index)).then(List.of(call))));
        }
        return after;
    }

    /** Arguments of the last call, of an earlier one or of the setup, each of which makes the last call defined. */
    private String remedy(Program written) {
        Program program = Variant.inSequence(written);
        int last = program.calls().size() - 1;
        List<String> found = new ArrayList<>();
        for (int i = last; i >= Math.max(0, last - REMEDY_DISTANCE); i--) {
            int index = i;
            remedies(program.calls().get(i), other -> program.with(index, any -> other))
                    .forEach(text -> found.add(text + (index == last ? "" : " in line " + whole(index).line)));
        }
        remedies(program.setup(), other -> new Program(other, program.calls()))
                .forEach(text -> found.add("setup " + text));
        return found.isEmpty()
                ? "a call that the specification defines with these arguments, VMAs and settings"
                : "it with " + String.join(", or ", found);
    }

    private static Stream<String> remedies(Call call, Function<Call, Program> replaced) {
        return call.type().args().stream()
                .filter(arg -> !Arg.COMMON.contains(arg))
                .flatMap(arg -> arg.words().stream()
                        .filter(word -> {
                            Program other = replaced.apply(call.with(arg, word));
                            return Limits.consistent(other.setup()) && other.equals(other.defined());
                        })
                        .limit(1)
                        .map(word -> arg.text() + "=" + word));
    }

    private void checkRaces(Program program) {
        int end = 0;
        for (Step step : program.steps()) {
            Word first = whole(end);
            for (Call call : step.calls()) {
                expect(!step.race() || call.type() != CallType.OBSERVE, whole(end), "it before or after the race");
                expect(
                        !call.has(Arg.RESUME) || !whole(end).equals(first),
                        whole(end),
                        "resume= on a call of the second thread");
                expect(
                        !call.has(Arg.RESUME_FLUSH)
                                || !whole(end).equals(first) && program.setup().has(Arg.CPUS),
                        whole(end),
                        "resume-flush= on a call of the second thread, after setup cpus=2");
                end++;
            }
            expect(
                    !step.race() || Variant.runnable(program.first(end)) != null,
                    first,
                    "calls that can race: those of the second thread are in one process that exists, and none exits, races, is killed, must fail or shares a setting with the first");
        }
    }

    /** The index of the call in which an argument is {@code *}. */
    private int swept(Arg arg) {
        int found = Litmus.NO_CALL;
        for (int i = 0; i < calls.size(); i++) {
            for (Word word : calls.get(i)) {
                if (substituted(word).equals(arg.text() + "=*")) {
                    expect(found == Litmus.NO_CALL, word, "it in only one call");
                    found = i;
                }
            }
        }
        return found;
    }

    /** Word by word, so that a mistake has its column. */
    private Call call(List<Word> words) {
        StringBuilder text = new StringBuilder(substituted(words.get(0)));
        if (!CALLS.contains(text.toString())) {
            throw BadInput.unknown(place(words.get(0)), text.toString(), "a call", CALLS, "list calls");
        }
        for (Word word : words.subList(1, words.size())) {
            text.append(" " + substituted(word).replaceFirst("^(delay|fail-nth)=\\*$", "$1=1"));
            at(word, () -> Call.parse(text.toString()));
        }
        Call call = Call.parse(text.toString());
        // A search samples three pages, but a claim is about all.
        return call.type() == CallType.OBSERVE && !call.has(Arg.VIEW) && call.len() > Protocol.SAMPLES
                ? call.with(Arg.VIEW, "each")
                : call;
    }

    private String substituted(Word word) {
        return VARIABLE.matcher(word.text).replaceAll(found -> {
            String variable = found.group().substring(1);
            expect(
                    values.containsKey(variable),
                    new Word(word.line, word.column + found.start(), found.group()),
                    "a variable of a for line");
            unused.remove(variable);
            return values.getOrDefault(variable, "");
        });
    }

    private Claim claim(List<Word> words, List<Litmus.Case> cases) {
        Claim claim = new Claim(
                words.get(0).line,
                text(words),
                Claim.Kind.values()[CLAIMS.indexOf(words.get(0).text)],
                new HashMap<>(),
                new ArrayList<>());
        words.stream().skip(1).filter(word -> !word.text.contains(":")).forEach(word -> {
            String[] pair = word.text.split("=", 2);
            expect(
                    pair.length == 2
                            && variables.containsKey(pair[0])
                            && !claim.only().containsKey(pair[0]),
                    word,
                    "CALL:FACT such as 5:tag=1, or VARIABLE=VALUES");
            List<String> all = variables.getOrDefault(pair[0], List.of());
            List<String> some = at(word, () -> Ranges.expand(pair[1]));
            expect(all.containsAll(some), word, "values among " + Ranges.text(all));
            claim.only().put(pair[0], some);
        });
        List<Litmus.Case> covered = cases.stream().filter(claim::covers).toList();
        words.stream()
                .filter(word -> word.text.contains(":"))
                .forEach(word -> claim.terms().add(term(word, covered)));
        expect(!claim.terms().isEmpty(), word(words, words.size()), "CALL:FACT such as 5:tag=1");
        return claim;
    }

    /** A term that could never match would make a claim pass, so facts and values are checked. */
    private Claim.Term term(Word word, List<Litmus.Case> cases) {
        expect(word.text.matches("\\w+:!?[\\w-]+(=.+)?"), word, "CALL:FACT such as 5:tag=1 or 5:!cont");
        String[] parts = word.text.split(":!?|=", 3);
        int index = labels.indexOf(parts[0]);
        String fact = parts[1];
        expect(index >= 0, word, "one of the calls " + Ranges.text(labels));
        for (Litmus.Case one : cases) {
            Call call = one.program().calls().get(index);
            List<String> names = Answer.names(call);
            expect(
                    names.contains(fact),
                    word,
                    names.isEmpty()
                            ? "a call that is not killed"
                            : "a fact of " + call.type().text() + ": " + String.join(", ", names));
            expect(
                    !fact.equals(Answer.RESULT) || !Variant.repeats(one.program(), call),
                    word,
                    "setup unchecked=yes: otherwise a call that fail-nth has failed is repeated");
        }
        List<String> wanted = parts.length < 3 ? List.of(Answer.YES) : at(word, () -> Ranges.expand(parts[2]));
        String possible = switch (fact) {
            case Answer.SIGNAL -> String.join(",", Answer.SIGNALS);
            case "data" -> "0.." + Content.TORN;
            case "tag" -> "0.." + Arg.TAG.max();
            case "node" -> "0,1";
            case Answer.RESULT, "mapcount" -> "0.." + Arg.PAGES.max();
            default -> Answer.YES + "," + Answer.NO;
        };
        boolean result = fact.equals(Answer.RESULT);
        List<String> known = Ranges.expand(possible);
        expect(
                wanted.stream().allMatch(value -> known.contains(value) || result && Errno.isName(value)),
                word,
                fact + "=" + possible + (result ? " or an error such as EINVAL" : ""));
        return new Claim.Term(index, fact, word.text.contains(":!"), wanted);
    }

    private static Word word(List<Word> words, int index) {
        Word last = words.get(words.size() - 1);
        return index < words.size()
                ? words.get(index)
                : new Word(last.line, last.column + last.text.length(), "the end of the line");
    }

    private Word whole(int call) {
        Word first = calls.get(call).get(0);
        return new Word(first.line, first.column, text(calls.get(call)));
    }

    private static String text(List<Word> words) {
        return words.stream().map(Word::text).collect(Collectors.joining(" "));
    }

    private <T> T at(Word word, Supplier<T> parser) {
        try {
            return parser.get();
        } catch (IllegalArgumentException e) {
            throw mistake(word, String.valueOf(e.getMessage()));
        }
    }

    private void expect(boolean holds, Word found, String expected) {
        if (!holds) {
            throw mistake(found, "found " + found.text + ", expected " + expected);
        }
    }

    private BadInput mistake(Word word, String message) {
        return new BadInput(place(word) + ": " + message
                + (values.isEmpty()
                        ? ""
                        : values.entrySet().stream()
                                .map(Object::toString)
                                .collect(Collectors.joining(" ", " (with ", ")"))));
    }

    private String place(Word word) {
        return name + ":" + word.line + ":" + word.column;
    }
}
