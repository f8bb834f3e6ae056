package dev.pagetwin.checker.linux.kbuild;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.linux.setup.KernelConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Writes a workspace's .config, and checks that the request took effect. */
record Configurator(Make make, ConfigRequest request) {
    /** Switches the {@code added} options on if it can. Returns notes for the summary. */
    List<String> configure(Map<String, String> files, List<String> added) throws IOException {
        Map<String, String> result = resolve(
                rules(files),
                added.stream().filter(option -> !request.pins(option)).toList());
        check(result);
        return notes(result, added);
    }

    /** Tries configs out, and leaves any of them in the workspace. */
    List<String> choose(Map<String, String> files, NeededOptions needed) throws IOException {
        return needed.choose(options -> resolve(rules(files), options));
    }

    /** Names the files on which the answers of Kconfig depend, given the digest of each source. */
    private static String rules(Map<String, String> files) {
        StringBuilder inputs = new StringBuilder();
        files.forEach((path, digest) -> {
            if (Kconfig.isKconfig(path) || path.startsWith("scripts/") || path.equals("Makefile")) {
                inputs.append(digest);
            }
        });
        return inputs.toString();
    }

    private static boolean on(Map<String, String> config, String option) {
        return "y".equals(config.get(option));
    }

    private Path file() {
        return make.workspace().config();
    }

    /** Runs Kconfig, unless .config already is its answer to this input. */
    private Map<String, String> resolve(String rules, Collection<String> extra) throws IOException {
        String text = request.text(extra);
        Path stamp = make.workspace().active().directory().resolve("configured");
        if (!StateFiles.read(stamp).equals(Digest.of(make.tools().prefix() + rules, text, StateFiles.read(file())))) {
            Path input = request.full() ? file() : make.workspace().fragment();
            StateFiles.write(input, text);
            make.configure(request.full() ? "olddefconfig" : "allnoconfig", input);
            StateFiles.write(stamp, Digest.of(make.tools().prefix() + rules, text, StateFiles.read(file())));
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

    private List<String> notes(Map<String, String> result, List<String> added) throws IOException {
        List<String> notes = new ArrayList<>();
        note(notes, "new options switched on", added.stream().filter(option -> on(result, option)));
        note(
                notes,
                "switched on for the changed code, with and without the series",
                request.needed().stream().filter(option -> on(result, option)));
        note(notes, "new options that stayed off", added.stream().filter(option -> !on(result, option)));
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
            notes.add(heading + ": " + String.join(", ", all));
        }
    }
}
