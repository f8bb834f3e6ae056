package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.linux.guest.setup.KernelConfig;
import dev.pagetwin.checker.linux.series.kbuild.config.ConfigRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Runs Kconfig, which silently drops an option whose dependencies are not met. That is an error for a required option
 * or one in the user's fragment, and otherwise a note.
 */
record Configurator(Make make, ConfigRequest request) {
    /**
     * Writes .config, and returns the notes for the user.
     *
     * @param files the digest of each source file, by path
     * @param newOptions those that the series adds; switched on if possible, unless the user's fragment sets them
     * @throws BadInput if a required option, or an option in the user's fragment, did not take effect
     */
    List<String> configure(Map<String, String> files, List<String> newOptions) throws IOException {
        List<String> newOptionsToEnable = newOptions.stream()
                .filter(option -> !request.isSetByFragment(option))
                .toList();
        Map<String, String> result = runKconfig(digestsOfRules(files), newOptionsToEnable);
        requireRequestedValues(result);
        return notes(result, newOptions);
    }

    private static String digestsOfRules(Map<String, String> files) {
        StringBuilder inputs = new StringBuilder();
        files.forEach((path, digest) -> {
            if (Kconfig.isKconfig(path) || path.startsWith("scripts/") || path.equals("Makefile")) {
                inputs.append(digest);
            }
        });
        return inputs.toString();
    }

    private static boolean isOn(Map<String, String> config, String option) {
        return "y".equals(config.get(option));
    }

    private Path configFile() {
        return make.workspace().config();
    }

    private Map<String, String> runKconfig(String rules, Collection<String> newOptionsToEnable) throws IOException {
        String text = request.text(newOptionsToEnable);
        Path stamp = make.workspace().activeSet().directory().resolve("configured");
        if (!StateFiles.read(stamp).equals(digestOfRun(rules, text))) {
            // A full config is completed with olddefconfig. A fragment is applied on top of allnoconfig.
            Path input =
                    request.isFullConfig() ? configFile() : make.workspace().fragment();
            StateFiles.write(input, text);
            make.configure(request.isFullConfig() ? "olddefconfig" : "allnoconfig", input);
            StateFiles.write(stamp, digestOfRun(rules, text));
        }
        return ConfigRequest.parse(configFile().toString(), StateFiles.read(configFile()));
    }

    private String digestOfRun(String rules, String requestText) throws IOException {
        // Kconfig probes the compiler, which kbuild's CROSS_COMPILE selects.
        String crossCompile = make.tools().prefix();
        return Digest.of(crossCompile + rules, requestText, StateFiles.read(configFile()));
    }

    private List<String> overriddenUserOptions(Map<String, String> result) {
        List<String> options = new ArrayList<>(request.userValues().keySet());
        options.removeIf(option ->
                result.getOrDefault(option, "n").equals(request.userValues().get(option)));
        return options;
    }

    private void requireRequestedValues(Map<String, String> result) {
        List<String> errors = new ArrayList<>();
        List<String> required = request.required();
        for (String option : overriddenUserOptions(result)) {
            if (request.isSetByFragment(option)) {
                errors.add(request.nameForMessages() + ": found " + option + "=" + result.getOrDefault(option, "n")
                        + " after configuring, expected " + request.userValues().get(option) + "; "
                        + whyOverridden(option, result));
            }
        }
        addIfAny(
                errors,
                request.nameForMessages() + ": required options have unmet dependencies",
                required.stream().filter(option -> !isOn(result, option)));
        if (!errors.isEmpty()) {
            throw new BadInput(errors);
        }
    }

    private String whyOverridden(String option, Map<String, String> result) {
        if (request.required().contains(option)) {
            return "pagetwin needs it";
        }
        return isOn(result, option) ? "Kconfig forces it on" : "check its name and dependencies";
    }

    private List<String> notes(Map<String, String> result, List<String> newOptions) throws IOException {
        List<String> notes = new ArrayList<>();
        addIfAny(notes, "new options switched on", newOptions.stream().filter(option -> isOn(result, option)));
        addIfAny(notes, "new options that stayed off", newOptions.stream().filter(option -> !isOn(result, option)));
        List<String> overridden = overriddenUserOptions(result);
        addIfAny(notes, "built in on top of --config", overridden.stream().filter(option -> isOn(result, option)));
        addIfAny(
                notes, "changed or dropped from --config", overridden.stream().filter(option -> !isOn(result, option)));
        if (result.containsValue("m")) {
            notes.add("modules (=m) were not built");
        }
        KernelConfig.missing(StateFiles.read(configFile())).forEach(missing -> notes.add(missing.line()));
        return notes;
    }

    private static void addIfAny(List<String> lines, String heading, Stream<String> options) {
        List<String> names = options.toList();
        if (!names.isEmpty()) {
            lines.add(heading + ": " + String.join(", ", names));
        }
    }
}
