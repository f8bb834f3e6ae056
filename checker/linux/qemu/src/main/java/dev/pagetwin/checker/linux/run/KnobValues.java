package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.Baseline;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.linux.guest.vm.Setting;
import dev.pagetwin.checker.linux.guest.vm.VmConfig;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Values for new knobs, on top of the user's {@code --set} and {@code --append}. */
record KnobValues(List<Setting> files, List<String> parameters) {
    static final KnobValues NONE = new KnobValues(List.of(), List.of());

    boolean isEmpty() {
        return equals(NONE);
    }

    KnobValues and(KnobValues other) {
        return new KnobValues(
                Stream.concat(files.stream(), other.files.stream()).toList(),
                Stream.concat(parameters.stream(), other.parameters.stream()).toList());
    }

    /** The values, each as NAME=VALUE. */
    List<String> assignments() {
        return Stream.concat(files.stream().map(Setting::toString), parameters.stream())
                .toList();
    }

    /** The value in the first of the {@link #assignments}. */
    String firstValue() {
        return files.isEmpty()
                ? parameters.get(0).split("=", 2)[1]
                : files.get(0).value();
    }

    /** The suffix of a failure's signature, so that a baseline accepts it only with these values. */
    String signature() {
        return " with " + String.join(" ", assignments());
    }

    /** Adds these values to a result. A baseline that accepts the failure with any values goes on accepting it. */
    TestResult name(TestResult test, Baseline baseline) {
        if (isEmpty()) {
            return test;
        }
        TestResult named = test.withDetail("with" + options() + "\n" + test.detail());
        boolean accepted = baseline.signatures().contains(test.signature());
        return accepted ? named : named.withSignature(test.signature() + signature(), test.title());
    }

    /** The baseline as a search with these values sees it. */
    Baseline in(Baseline baseline) {
        return new Baseline(
                baseline.signatures().stream()
                        .map(line -> line.replaceFirst(Pattern.quote(signature()) + "$", ""))
                        .collect(Collectors.toSet()),
                baseline.recording());
    }

    /** A guest with these values added. */
    VmConfig in(VmConfig vm) {
        KnobValues combined = new KnobValues(vm.settings(), List.of(vm.parameters())).and(this);
        return vm.withSettings(combined.files).withParameters(String.join(" ", combined.parameters));
    }

    /** The options that set these values, each after a space. */
    String options() {
        return options("", "");
    }

    /** The options of a replay command, given the user's, and the value of their {@code --append}. */
    String options(String given, String append) {
        String options =
                given + files.stream().map(file -> " --set '" + file + "'").collect(Collectors.joining());
        if (parameters.isEmpty()) {
            return options;
        }
        String combined =
                Output.oneLine(append + " " + String.join(" ", parameters)).strip();
        return options.replaceFirst(" --append ('[^']*'|\\\\.|\\S)+", "") + " --append '"
                + combined.replace("'", "'\\''") + "'";
    }
}
