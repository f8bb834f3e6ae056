package dev.pagetwin.checker.cli.site;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.catalog.OpKind;
import java.util.List;
import java.util.stream.Collectors;

public final class OpHelp {
    private OpHelp() {}

    public static String meaning(OpKind kind) {
        return RuleSource.of(kind).comment();
    }

    public static List<String> lines(OpKind kind, Bounds bounds) {
        String function = kind.kernelFunction().isEmpty() ? "" : ", see " + kind.kernelFunction() + "()";
        String arguments = kind.args().stream()
                .map(arg -> arg.name() + "=" + values(arg, bounds))
                .collect(Collectors.joining(" "));
        return List.of(
                kind.name() + " (" + Output.lowerCaseName(kind.actor()) + ")" + function, meaning(kind), arguments);
    }

    private static String values(OpKind.Arg arg, Bounds bounds) {
        List<String> values = arg.domain(bounds).stream()
                .filter(value -> value != null)
                .map(value -> OpText.value(arg, value))
                .toList();
        boolean isRange = values.size() > 2 && !arg.type().isEnum();
        String text = isRange ? values.getFirst() + ".." + values.getLast() : String.join("|", values);
        return text + (arg.nullable() ? "|none" : "");
    }
}
