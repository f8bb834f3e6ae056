package dev.pagetwin.checker.memory.runner;

import dev.pagetwin.checker.common.host.Resource;
import dev.pagetwin.checker.memory.FailureKind.Step;
import dev.pagetwin.checker.memory.MemoryCall;
import dev.pagetwin.checker.memory.MemoryCall.Access;
import dev.pagetwin.checker.memory.MemoryCall.Exit;
import dev.pagetwin.checker.memory.MemoryCall.Fork;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** A failure as a C program that needs nothing of ours. It makes its calls with the driver's functions. */
final class FailureProgram {
    /** The program's last line of output. */
    static final Pattern VERDICT = Pattern.compile("\\b(PASS$|FAIL: try_|SKIP: this needs)");

    /** A function has empty lines too, but goes on with a tab. */
    private static final Pattern PARAGRAPH_END = Pattern.compile("\n\n(?!\t)");

    private static final Pattern DEFINITION =
            Pattern.compile("(?m)(?<=^#define )[A-Za-z]\\w*|(?<=^static [^(\n]{1,60}[ *])\\w+(?=[(;\\[])");
    private static final Pattern COMMENT_OR_STRING = Pattern.compile("(?s)/\\*.*?\\*/|\".*?\"");

    private static final List<Paragraph> HELPERS = Stream.of("calls.h", "verdict.h")
            .flatMap(header -> PARAGRAPH_END
                    .splitAsStream(Resource.text(FailureProgram.class, header).strip())
                    .skip(1))
            .map(text -> new Paragraph(
                    text,
                    DEFINITION.matcher(text).results().map(MatchResult::group).toList(),
                    namesIn(text)))
            .toList();

    private record Paragraph(String text, List<String> defines, List<String> uses) {}

    private final List<String> statements = new ArrayList<>();
    private final ProcessTree processes = new ProcessTree();
    private final boolean hasChild;
    private int turn;

    private FailureProgram(boolean hasChild) {
        this.hasChild = hasChild;
    }

    static String of(String title, List<Step> steps, long base) {
        FailureProgram file = new FailureProgram(steps.stream().anyMatch(step -> step.call() instanceof Fork));
        for (int i = 0; i < steps.size(); i++) {
            file.add(steps.get(i), /* isLast= */ i == steps.size() - 1);
        }
        String main = file.main(steps.stream().map(Step::call).toList(), base);
        return """
                /*
                 * %s
                 *
                 * Found by pagetwin memory. Build it with cc -static. It prints PASS and exits with 0 on
                 * Linux, and prints FAIL and exits with 1 where the bug is.
                 */
                %s
                %s""".formatted(title, helpersOf(main), main);
    }

    private void add(Step step, boolean isLast) {
        MemoryCall call = step.call();
        passTurnTo(call.caller());
        if (call instanceof Exit(int pid)) {
            Integer parent = processes.parentOf(pid);
            passTurnTo(parent == null ? 0 : parent);
            addFor(pid, "_exit(0);");
            if (parent != null) {
                addFor(parent, "wait(NULL);");
            }
        } else if (isLast || step.allowed().size() == 1) {
            addFor(turn, "expect(try_" + CCalls.of(call) + ", \"" + CCalls.allowedBy(step) + "\");");
        } else {
            addFor(turn, "assume(try_" + CCalls.of(call) + ", \"" + DriverProtocol.wordOf(step.found()) + "\");");
        }
        processes.follow(call);
    }

    private void passTurnTo(int pid) {
        if (pid != turn) {
            statements.add("pass_turn(" + turn + ", " + pid + ");");
            turn = pid;
        }
    }

    private void addFor(int pid, String statement) {
        statements.add(hasChild ? "if (me == " + pid + ")\n\t\t" + statement : statement);
    }

    private String main(List<MemoryCall> calls, long base) {
        passTurnTo(0);
        String body = String.join("\n\t", statements);
        List<String> lines = new ArrayList<>(List.of("alarm(60);"));
        lines.add(need("open_window(0x" + Long.toHexString(base) + ")", "free addresses"));
        if (Stream.of("PROT_MTE", "with_tag", "try_ldg", "try_stg", "TAGS").anyMatch(body::contains)) {
            lines.add(need("enable_tags()", "arm64 with MTE"));
        }
        boolean switchesSwap = body.contains("try_swap");
        if (switchesSwap || body.contains("PAGEOUT")) {
            lines.add("swap_device = argv[1];");
        }
        if (switchesSwap) {
            lines.add(need("swap_device", "a swap device as its argument"));
        }
        if (switchesSwap || body.contains("PAGEOUT")) {
            lines.add("if (swap_device)\n\t\ttry_swapon();");
        }
        if (hasChild) {
            lines.add(need("open_turns()", "pipes"));
        }
        if (calls.stream().anyMatch(Access.class::isInstance)) {
            lines.add("catch_faults();");
        }
        lines.add("\n\t" + body + "\n");
        if (hasChild) {
            lines.add("keep_others_waiting();");
        }
        if (switchesSwap) {
            lines.add("try_swapon();");
        }
        lines.add("if (verdict != FAILED)\n\t\tputs(\"PASS\");\n\treturn verdict == FAILED;");
        return ("int main(int argc, char **argv)\n{\n\t" + String.join("\n\t", lines) + "\n}\n").replace("\t\n", "\n");
    }

    private static String need(String condition, String requirement) {
        return "if (!" + condition + ")\n\t\treturn skip(\"" + requirement + "\");";
    }

    /** The paragraphs of the headers that the code needs. One that defines nothing, such as the includes, stays. */
    private static String helpersOf(String code) {
        Set<String> used = new HashSet<>(namesIn(code));
        List<String> needed = new ArrayList<>();
        for (Paragraph paragraph : HELPERS.reversed()) {
            if (paragraph.defines.isEmpty() || paragraph.defines.stream().anyMatch(used::contains)) {
                needed.addFirst(paragraph.text + "\n");
                used.addAll(paragraph.uses);
            }
        }
        return String.join("\n", needed);
    }

    private static List<String> namesIn(String code) {
        return List.of(COMMENT_OR_STRING.matcher(code).replaceAll(" ").split("\\W+"));
    }
}
