package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.guest.vm.Protocol;
import dev.pagetwin.checker.linux.guest.vm.Setting;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.guest.vm.Vm;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.series.coverage.Knob;
import dev.pagetwin.checker.linux.verdict.Evidence;
import dev.pagetwin.checker.linux.verdict.SeriesEvidence.KnobCrash;
import dev.pagetwin.checker.linux.verdict.SeriesEvidence.KnobGuestError;
import dev.pagetwin.checker.linux.verdict.SeriesEvidence.KnobsExercised;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Finds the new knobs in a guest, reads and writes them, and plans the searches with other values than the default. */
final class KnobSurvey {
    private static final List<String> DIRECTORIES = List.of("/proc/sys/", "/sys/", "/cgroup/programs/");

    /** The words that switch a knob off, each with the word that switches it on. */
    private static final Map<String, String> ON_BY_OFF =
            Map.of("0", "1", "N", "Y", "false", "true", "off", "on", "never", "always", "disabled", "enabled");

    /** The most searches with knobs on, and with knobs off. More knobs share them. */
    private static final int ON_SEARCHES = 3, OFF_SEARCHES = 2;

    private static final int MAX_VALUES = 8;

    /** A knob may have a file for each device, node or folio size. */
    private static final int MAX_FILES = 16;

    /** The values that a knob takes besides its default. */
    record Choices(List<KnobValues> on, List<KnobValues> off) {}

    private final Function<KnobValues, Vm.Image> images;

    /** How many settings a boot can take besides the user's. */
    private final int room;

    private final BitSet executed = new BitSet();
    private final Map<Knob, List<String>> files = new LinkedHashMap<>();

    /** The contents of each knob's file after the boot. */
    private final Map<Knob, String> shown = new HashMap<>();

    /** The writes that the kernel has accepted. */
    private final Set<Setting> taken = new HashSet<>();

    /** The present activity, for the report of a failure. */
    private String activity = "listing the files of the guest";

    /**
     * @param images the patched kernel, with these values
     * @param given the number of the user's own settings
     */
    KnobSurvey(Function<KnobValues, Vm.Image> images, int given) {
        this.images = images;
        this.room = Protocol.MAX_SETTINGS - given;
    }

    /** Runs the show and store handlers. */
    Evidence run(List<Knob> knobs, Runner patched, Runner base) {
        try {
            Set<String> added = list(patched);
            added.removeAll(list(base));
            for (Knob knob : knobs) {
                List<String> own = added.stream()
                        .filter(path -> knob.isAmong(List.of(path)))
                        .limit(MAX_FILES)
                        .toList();
                files.put(knob, own);
                own.forEach(path -> shown.putIfAbsent(knob, read(patched, path)));
            }
            List<Setting> writes =
                    knobs.stream().filter(Knob::writable).flatMap(this::writes).toList();
            for (int i = 0; i < writes.size() && room > 0; i += room) {
                write(writes.subList(i, Math.min(writes.size(), i + room)));
            }
            return new KnobsExercised(knobs);
        } catch (Runner.Crash crash) {
            return new KnobCrash(crash.failure(), activity);
        } catch (GuestException e) {
            return new KnobGuestError(e, activity);
        }
    }

    private static Set<String> list(Runner runner) {
        runner.reset(Call.of(CallType.SETUP));
        return DIRECTORIES.stream()
                .flatMap(directory -> runner.vm().read(directory).text().lines())
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private String read(Runner runner, String path) {
        activity = "reading " + Output.oneLine(path);
        Trace trace = runner.read(path);
        trace.addCoverageTo(executed);
        return trace.text().strip();
    }

    /** The writes that test a store handler: each value, one that the knob should refuse, and its default again. */
    private Stream<Setting> writes(Knob knob) {
        return Stream.concat(values(knob).stream(), Stream.of("invalid", initial(knob)))
                .filter(value -> !value.isEmpty())
                .flatMap(value -> settings(knob, value));
    }

    private Stream<Setting> settings(Knob knob, String value) {
        return files(knob).stream().flatMap(path -> {
            try {
                // The search varies the THP sizes itself.
                return Setting.parse(List.of(path + "=" + value)).stream().filter(setting -> !setting.pinsThp());
            } catch (BadInput notForSet) {
                return Stream.empty();
            }
        });
    }

    private void write(List<Setting> settings) {
        KnobValues values = new KnobValues(settings, List.of());
        activity = "booting with" + values.options();
        try (Runner runner = new Runner(images.apply(values))) {
            Map<Integer, ?> refused = runner.vm().bootTrace().refusedSettings();
            IntStream.range(0, settings.size())
                    .filter(i -> !refused.containsKey(Protocol.MAX_SETTINGS - room + i))
                    .forEach(i -> taken.add(settings.get(i)));
            executed.or(runner.coverage());
        }
    }

    /** The instructions that ran. */
    BitSet ran() {
        return executed;
    }

    List<String> files(Knob knob) {
        return files.getOrDefault(knob, List.of());
    }

    /** A knob's default, or empty if it is not known. A list of words shows it in brackets. */
    private String initial(Knob knob) {
        return shown.getOrDefault(knob, "").replaceFirst("(?s).*\\[(.*)].*", "$1");
    }

    /** The values worth a try besides the default. Any number but 0 counts as on. */
    private List<String> values(Knob knob) {
        String text = shown.getOrDefault(knob, "");
        List<String> values = new ArrayList<>();
        if (text.contains("[")) {
            values.addAll(List.of(text.split("[\\[\\]\\s]+")));
        } else if (ON_BY_OFF.containsKey(text) || ON_BY_OFF.containsValue(text)) {
            values.add(opposite(text));
        } else if (text.matches("\\d+")) {
            values.add("0");
        } else if (knob.values().isEmpty()) {
            values.addAll(List.of("1", "0"));
        }
        for (String value : knob.values()) {
            // Below a small limit, each number is a mode of its own.
            IntStream.range(1, value.matches("\\d") ? Integer.parseInt(value) : 0)
                    .forEach(mode -> values.add("" + mode));
            values.add(value);
        }
        values.removeAll(List.of("", initial(knob)));
        return values.stream().distinct().limit(MAX_VALUES).toList();
    }

    private static String opposite(String word) {
        for (Map.Entry<String, String> words : ON_BY_OFF.entrySet()) {
            if (words.getValue().equals(word)) {
                return words.getKey();
            }
        }
        return ON_BY_OFF.getOrDefault(word, word);
    }

    /** Whether the knob can be switched on, and is not known to be on by default. */
    boolean mayBeOff(Knob knob) {
        return !choices(knob).on.isEmpty()
                && (choices(knob).off.isEmpty() || initial(knob).isEmpty());
    }

    Choices choices(Knob knob) {
        Choices choices = new Choices(new ArrayList<>(), new ArrayList<>());
        boolean atBoot = knob.kind().isParameter() && writes(knob).noneMatch(taken::contains);
        for (String value : values(knob)) {
            KnobValues choice = new KnobValues(
                    settings(knob, value).filter(taken::contains).toList(),
                    atBoot && value.matches("[\\w+-]+") ? List.of(knob.name() + "=" + value) : List.of());
            if (!choice.isEmpty()) {
                List<KnobValues> side = ON_BY_OFF.containsKey(value) ? choices.off : choices.on;
                side.add(choice);
            }
        }
        return choices;
    }

    /** Plans the searches. One knob may hide the code of another, so all are on together, and stay on while others are off. */
    List<KnobValues> searches(List<Choices> knobs) {
        Set<KnobValues> searches = new LinkedHashSet<>();
        for (int search = 0; search < ON_SEARCHES; search++) {
            searches.add(allOn(knobs, search));
        }
        for (int search = 0; search < OFF_SEARCHES; search++) {
            searches.add(partlyOff(knobs, search));
        }
        searches.remove(KnobValues.NONE);
        return List.copyOf(searches);
    }

    /** Each search takes the next value of each knob. */
    private KnobValues allOn(List<Choices> knobs, int search) {
        KnobValues values = KnobValues.NONE;
        for (Choices knob : knobs) {
            values = addIfRoom(values, knob.on, search);
        }
        return values;
    }

    /** The knobs that can be off are dealt out to the searches in turn. */
    private KnobValues partlyOff(List<Choices> knobs, int search) {
        KnobValues values = KnobValues.NONE;
        int dealt = 0;
        for (Choices knob : knobs) {
            boolean off = false;
            if (!knob.off.isEmpty()) {
                off = dealt % OFF_SEARCHES == search;
                dealt++;
            }
            values = addIfRoom(values, off ? knob.off : knob.on, 0);
        }
        return values;
    }

    private KnobValues addIfRoom(KnobValues values, List<KnobValues> choices, int index) {
        if (choices.isEmpty()) {
            return values;
        }
        KnobValues more = values.and(choices.get(index % choices.size()));
        return more.files().size() <= room ? more : values;
    }

    /** Describes how a knob was tested, given the assignments that the searches have made. */
    String describe(Knob knob, List<String> searched) {
        Choices choices = choices(knob);
        List<String> parts = new ArrayList<>();
        if (files(knob).isEmpty() && !knob.kind().isParameter()) {
            return "found no such file in the guest";
        }
        if (!knob.writable()) {
            return "read-only";
        }
        parts.add(initial(knob).matches("[\\w +-]+") ? "default " + initial(knob) : "default unknown");
        for (KnobValues values :
                Stream.concat(choices.on.stream(), choices.off.stream()).toList()) {
            boolean wasSearched = searched.contains(values.assignments().get(0));
            parts.add((wasSearched ? "" : "not ") + "searched with " + values.firstValue());
        }
        return String.join(", ", parts) + (parts.size() == 1 ? ", found no other value that it takes" : "");
    }
}
