package dev.pagetwin.checker.linux.build;

import dev.pagetwin.checker.host.Digest;
import dev.pagetwin.checker.kernel.fetch.KernelConfig;
import dev.pagetwin.checker.linux.patch.Overlay;
import dev.pagetwin.checker.target.BadInput;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Writes a workspace's .config, and checks that the request took effect. */
record Configurator(Make make, ConfigRequest request) {
    private static final int NAMED = 5;

    /** Switches the {@code added} options on if it can. Returns notes for the summary. */
    List<String> configure(Map<String, String> files, List<String> added) throws IOException {
        StringBuilder inputs = new StringBuilder(make.tools().prefix());
        files.forEach((path, digest) -> {
            if (Kconfig.isKconfig(path) || path.startsWith("scripts/") || path.equals("Makefile")) {
                inputs.append(digest);
            }
        });
        String rules = inputs.toString();
        List<String> wanted =
                added.stream().filter(option -> !request.pins(option)).toList();
        Map<String, String> plain = resolve(rules, wanted);
        Map<String, String> result = plain;
        Set<String> extra = new TreeSet<>(wanted);
        List<String> off = wanted.stream().filter(option -> !on(plain, option)).toList();
        if (!off.isEmpty()) {
            Kconfig kconfig =
                    Kconfig.read(make.workspace().source(), Overlay.NONE, new ArrayList<String>(files.keySet()));
            for (String option : off) {
                Set<String> attempt = new TreeSet<>(extra);
                kconfig.collectDependencies(option, needed -> !on(plain, needed) && !request.pins(needed), attempt);
                if (!attempt.equals(extra) && on(resolve(rules, attempt), option)) {
                    extra = attempt;
                }
            }
            result = resolve(rules, extra);
        }
        check(result);
        extra.removeIf(added::contains);
        return notes(result, added, extra);
    }

    private static boolean on(Map<String, String> config, String option) {
        return "y".equals(config.get(option));
    }

    private Path file() {
        return make.workspace().objects().resolve(".config");
    }

    /** Runs Kconfig, unless .config already is its answer to this input. */
    private Map<String, String> resolve(String rules, Collection<String> extra) throws IOException {
        String text = request.text(extra);
        Path stamp = make.workspace().directory().resolve("configured");
        if (!StateFiles.read(stamp).equals(Digest.of(rules, text, StateFiles.read(file())))) {
            Path input = request.full() ? file() : make.workspace().fragment();
            StateFiles.write(input, text);
            make.configure(request.full() ? "olddefconfig" : "allnoconfig", input);
            StateFiles.write(stamp, Digest.of(rules, text, StateFiles.read(file())));
        }
        return ConfigRequest.parse(file().toString(), StateFiles.read(file()));
    }

    private List<String> overridden(Map<String, String> result) {
        List<String> options = new ArrayList<>(request.user().keySet());
        options.removeIf(
                option -> result.getOrDefault(option, "n").equals(request.user().get(option)));
        return options;
    }

    private void check(Map<String, String> result) {
        List<String> errors = new ArrayList<>();
        List<String> required = request.required();
        for (String option : overridden(result)) {
            if (request.pins(option)) {
                String reason = required.contains(option)
                        ? "pagetwin needs it"
                        : on(result, option) ? "Kconfig forces it on" : "check its name and dependencies";
                errors.add(request.origin() + ": found " + option + "=" + result.getOrDefault(option, "n")
                        + " after configuring, expected " + request.user().get(option) + "; " + reason);
            }
        }
        note(
                errors,
                request.origin() + ": required options have unmet dependencies",
                required.stream().filter(option -> !on(result, option)));
        if (!errors.isEmpty()) {
            throw new BadInput(errors);
        }
    }

    private List<String> notes(Map<String, String> result, List<String> added, Set<String> dependencies)
            throws IOException {
        List<String> notes = new ArrayList<>();
        note(notes, "new options switched on", added.stream().filter(option -> on(result, option)));
        note(
                notes,
                "their dependencies switched on, but not in the base kernel",
                dependencies.stream().filter(option -> on(result, option)));
        note(notes, "new options that stayed off (see --config)", added.stream().filter(option -> !on(result, option)));
        List<String> overridden = overridden(result);
        note(notes, "built in on top of --config", overridden.stream().filter(option -> on(result, option)));
        note(notes, "changed or dropped from --config", overridden.stream().filter(option -> !on(result, option)));
        if (result.containsValue("m")) {
            notes.add("modules (=m) were not built");
        }
        notes.addAll(KernelConfig.missing(StateFiles.read(file())));
        return notes;
    }

    private static void note(List<String> notes, String heading, Stream<String> options) {
        List<String> all = options.toList();
        if (!all.isEmpty()) {
            notes.add(heading + ": " + String.join(", ", all.subList(0, Math.min(NAMED, all.size())))
                    + (all.size() > NAMED ? " and " + (all.size() - NAMED) + " more" : ""));
        }
    }
}
