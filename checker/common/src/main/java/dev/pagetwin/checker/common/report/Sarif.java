package dev.pagetwin.checker.common.report;

import com.google.gson.annotations.SerializedName;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.text.Text;
import dev.pagetwin.spec.invariant.Invariants;
import dev.pagetwin.spec.invariant.Liveness;
import dev.pagetwin.spec.monitor.Monitors;
import dev.pagetwin.spec.refinement.DesignPromise;
import java.io.File;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Writes SARIF 2.1.0: a "result" per new failure, a "rule" per property, and a "code flow" per counterexample. The
 * private records mirror the SARIF schema.
 */
public final class Sarif {
    /** The rule violated by a counterexample that no longer reproduces. */
    public static final String STALE = "StaleCounterexample";

    /** The rule that the implementation and the specification agree. */
    private static final String DIVERGENCE = "Divergence";

    /** GitHub refuses a log that exceeds these limits. */
    private static final int MAX_RESULTS = 25_000;

    private static final int MAX_FLOW_STEPS = 10_000;
    private static final int MAX_RULE_NAME = 255;

    /** Stands in for the file of a failure that has none, since GitHub refuses a result without a location. */
    private static final String NO_FILE = "pagetwin";

    private static final String SCHEMA = "https://json.schemastore.org/sarif-2.1.0.json";

    private record Log(@SerializedName("$schema") String schema, String version, List<Run> runs) {}

    private record Run(
            Tool tool,
            AutomationDetails automationDetails,
            String columnKind,
            List<Result> results,
            @Json.OmitNull @Nullable List<Invocation> invocations) {}

    private record Invocation(boolean executionSuccessful, List<Notification> toolExecutionNotifications) {}

    private record Notification(String level, Message message) {}

    private record Tool(Driver driver) {}

    private record Driver(String name, List<Rule> rules) {}

    private record AutomationDetails(String id) {}

    private record Rule(
            String id,
            String name,
            Message shortDescription,
            Message fullDescription,
            Message help,
            Configuration defaultConfiguration) {}

    private record Configuration(String level) {}

    private record Message(String text) {}

    private record Result(
            String ruleId,
            int ruleIndex,
            String level,
            Message message,
            List<Location> locations,
            Fingerprints partialFingerprints,
            @Json.OmitNull @Nullable List<CodeFlow> codeFlows) {}

    private record Fingerprints(
            @SerializedName("signature/v1") String signature) {}

    private record Location(
            PhysicalLocation physicalLocation,
            @Json.OmitNull @Nullable Message message) {}

    private record PhysicalLocation(ArtifactLocation artifactLocation, Region region) {}

    private record ArtifactLocation(String uri) {}

    private record Region(int startLine) {}

    private record CodeFlow(List<ThreadFlow> threadFlows) {}

    private record ThreadFlow(List<ThreadFlowLocation> locations) {}

    private record ThreadFlowLocation(Location location) {}

    private Sarif() {}

    /** {@code command} becomes the log's id, so that an upload replaces the earlier log of the same command. */
    public static Record of(String command, List<TestResult> tests) {
        List<TestResult> findings =
                tests.stream().filter(Sarif::isFinding).limit(MAX_RESULTS).toList();
        Map<String, String> descriptionById = standardRules();
        // Any other rule has no description, so its id serves as one.
        findings.forEach(finding -> descriptionById.putIfAbsent(ruleId(finding), ruleId(finding)));
        List<String> ids = List.copyOf(descriptionById.keySet());
        List<Rule> rules = new ArrayList<>();
        descriptionById.forEach((id, description) -> rules.add(rule(id, description)));
        List<Result> results = findings.stream()
                .map(finding -> result(finding, ids.indexOf(ruleId(finding))))
                .toList();
        Run run = new Run(
                new Tool(new Driver("pagetwin", rules)),
                new AutomationDetails(command.replace(' ', '/') + "/"),
                "unicodeCodePoints",
                results,
                failedInvocation(tests));
        return new Log(SCHEMA, "2.1.0", List.of(run));
    }

    /** Says why a run has no result, or else its empty log would read as a pass. */
    private static @Nullable List<Invocation> failedInvocation(List<TestResult> tests) {
        if (tests.size() != 1
                || !tests.getFirst().isInconclusive()
                || !tests.getFirst().name().equals("run")) {
            return null;
        }
        Notification error =
                new Notification("error", new Message(tests.getFirst().message()));
        return List.of(new Invocation(/* executionSuccessful= */ false, List.of(error)));
    }

    /** Known failures are left out, because some readers list a suppressed result as a violation. */
    private static boolean isFinding(TestResult test) {
        return test.isNewFailure() || (test.location() != null && !test.isKnownFailure());
    }

    private static Map<String, String> standardRules() {
        Map<String, String> rules = new LinkedHashMap<>();
        rules.put(DIVERGENCE, "The implementation does what the specification does.");
        rules.put("Representation", "The implementation's own representation is consistent.");
        rules.put("Crash", "The implementation throws nothing.");
        rules.put("Invariant", "Every property holds.");
        rules.put(STALE, "A committed counterexample reproduces as recorded.");
        Invariants.ALL.forEach(invariant -> rules.put(invariant.name(), invariant.sentence()));
        Monitors.ALL.forEach(monitor -> rules.put(monitor.name(), monitor.sentence()));
        Stream.of(Liveness.values()).forEach(liveness -> rules.put(liveness.property(), liveness.sentence()));
        Stream.of(DesignPromise.values()).forEach(promise -> rules.put(promise.property(), promise.sentence()));
        return rules;
    }

    /** Some readers ignore the level of a result, and show it only if its rule has one. */
    private static Rule rule(String id, String sentence) {
        Message description = new Message(sentence);
        return new Rule(id, id, description, description, description, new Configuration("error"));
    }

    private static Result result(TestResult finding, int ruleIndex) {
        TestResult.Location where = locationOf(finding);
        return new Result(
                ruleId(finding),
                ruleIndex,
                "error",
                new Message(finding.message().isEmpty() ? finding.text() : finding.message()),
                List.of(location(where.file(), where.line(), /* message= */ "")),
                fingerprint(finding.signature()),
                where.trace().isEmpty() ? null : List.of(flow(where)));
    }

    /** A failure that names no line is put at the top of its counterexample, or of the test's own file. */
    private static TestResult.Location locationOf(TestResult finding) {
        TestResult.Location where = finding.location();
        if (where != null) {
            return where;
        }
        Path counterexample = finding.counterexample();
        String file = counterexample == null ? finding.name() : counterexample.toString();
        return new TestResult.Location(new File(file).isFile() ? file : NO_FILE, 1, DIVERGENCE, List.of());
    }

    private static String ruleId(TestResult finding) {
        String rule = Text.escapeInvisible(locationOf(finding).rule());
        return rule.substring(0, Math.min(rule.length(), MAX_RULE_NAME));
    }

    private static Location location(String file, int line, String message) {
        return new Location(
                new PhysicalLocation(new ArtifactLocation(uri(withinRepository(file))), new Region(Math.max(1, line))),
                message.isEmpty() ? null : new Message(message));
    }

    /** GitHub looks a file up from the root of the repository, wherever the command has run. */
    private static String withinRepository(String file) {
        if (new File(file).isFile()) {
            Path absolute = Path.of(file).toAbsolutePath().normalize();
            for (Path root = absolute.getParent(); root != null; root = root.getParent()) {
                if (Files.exists(root.resolve(".git"))) {
                    return root.relativize(absolute).toString();
                }
            }
        }
        return file;
    }

    /** A path as a URI; a relative path stays relative. */
    private static String uri(String file) {
        try {
            if (Path.of(file).isAbsolute()) {
                return Path.of(file).toUri().toString();
            }
        } catch (InvalidPathException _) {
            // The name is not a valid path on this machine, but can still be percent-encoded below.
        }
        StringBuilder uri = new StringBuilder();
        for (byte b : file.replace('\\', '/').getBytes(StandardCharsets.UTF_8)) {
            char c = (char) (b & 0xff);
            boolean isUnreserved = c < 128 && (Character.isLetterOrDigit(c) || "/-._~".indexOf(c) >= 0);
            uri.append(isUnreserved ? String.valueOf(c) : String.format("%%%02X", b & 0xff));
        }
        return uri.toString();
    }

    private static Fingerprints fingerprint(String signature) {
        try {
            byte[] digest = MessageDigest.getInstance("SHA-256").digest(signature.getBytes(StandardCharsets.UTF_8));
            return new Fingerprints(HexFormat.of().formatHex(digest));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }

    private static CodeFlow flow(TestResult.Location where) {
        List<ThreadFlowLocation> steps = where.trace().stream()
                .skip(Math.max(0, where.trace().size() - MAX_FLOW_STEPS))
                .map(step -> new ThreadFlowLocation(location(step.file(), step.line(), step.text())))
                .toList();
        return new CodeFlow(List.of(new ThreadFlow(steps)));
    }
}
