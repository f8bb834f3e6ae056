package dev.pagetwin.checker.design.trace;

import dev.pagetwin.checker.design.inspect.ObjectText;
import dev.pagetwin.checker.model.code.TracedCall;
import dev.pagetwin.checker.model.guard.HangDetector;
import dev.pagetwin.checker.model.guard.LockRules;
import dev.pagetwin.checker.model.twin.text.RunLengths;
import dev.pagetwin.checker.model.twin.text.ValueText;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.page.NibbleTags;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.VpnNo;
import dev.pagetwin.spec.state.MmId;
import java.lang.reflect.AnnotatedType;
import java.lang.reflect.Method;
import java.lang.reflect.Parameter;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Formats a call, such as {@code swapRestore(slot=s0, pfn=p1)}, with the symbols of a counterexample's steps. A
 * parameter's annotation or name tells which kind of number it holds. Every {@code long} is a PTE.
 */
final class CallFormatter {
    /** The output parameter that gets a page's tags, one per byte. Its method returns false if it finds none. */
    private static final String TAGS_OUT = "tagsOut";

    private final Bounds bounds;

    /** The text of each buffer of packed tags that a call has had, by its content. */
    private final Map<ByteBuffer, String> packedTags = new HashMap<>();

    private record FormattedValue(String text, Set<String> symbols) {
        static FormattedValue plain(String text) {
            return new FormattedValue(text, Set.of());
        }

        static FormattedValue ofSymbol(String symbol) {
            return new FormattedValue(symbol, Set.of(symbol));
        }

        FormattedValue between(String before, String after) {
            return new FormattedValue(before + text + after, symbols);
        }
    }

    CallFormatter(Bounds bounds) {
        this.bounds = bounds;
    }

    /** A buffer is printed with the contents that it has after the call. */
    String format(Invocation call, Invocation.Completion completion) {
        Method method = call.method();
        StringJoiner text = new StringJoiner(", ", method.getName() + "(", ")");
        Parameter[] parameters = method.getParameters();
        for (int i = 0; i < parameters.length; i++) {
            String name = parameters[i].getName();
            // If the call has found no tags, its buffer may still hold another page's.
            boolean isStaleBuffer = name.equals(TAGS_OUT) && !Boolean.TRUE.equals(completion.result());
            if (!isStaleBuffer) {
                text.add(name + "="
                        + formatValue(name, parameters[i].getAnnotatedType(), call.arguments()[i])
                                .text());
            }
        }
        Throwable thrown = completion.thrown();
        if (thrown != null) {
            return text + " " + describeAbort(thrown);
        }
        if (method.getReturnType() == void.class) {
            return text.toString();
        }
        return text + " = " + formatResult(method, completion).text();
    }

    /** An array in a design's fields as tags, if a call has had these bytes as packed tags; otherwise null. */
    @Nullable
    String asPackedTags(Object array) {
        return array instanceof byte[] bytes ? packedTags.get(ByteBuffer.wrap(bytes)) : null;
    }

    private FormattedValue formatResult(Method method, Invocation.Completion completion) {
        return formatValue(/* name= */ "", method.getAnnotatedReturnType(), completion.result());
    }

    TracedCall.Operands operands(Invocation call, Invocation.Completion completion) {
        Method method = call.method();
        Parameter[] parameters = method.getParameters();
        Set<String> symbols = new LinkedHashSet<>();
        Set<String> symbolsOfFirstArgument = Set.of();
        String process = "";
        for (int i = 0; i < parameters.length; i++) {
            String name = parameters[i].getName();
            FormattedValue value = formatValue(name, parameters[i].getAnnotatedType(), call.arguments()[i]);
            symbols.addAll(value.symbols());
            if (i == 0) {
                symbolsOfFirstArgument = value.symbols();
                process = name.equals("mm") ? value.text() : "";
            }
        }
        boolean returnsValue = !completion.threw() && method.getReturnType() != void.class;
        if (returnsValue) {
            symbols.addAll(formatResult(method, completion).symbols());
        }
        boolean hasResult = returnsValue || completion.threw();
        return new TracedCall.Operands(symbols, symbolsOfFirstArgument, process, hasResult);
    }

    private static String describeAbort(Throwable thrown) {
        if (LockRules.Violation.findAmongCauses(thrown) != null) {
            return "is stopped for its locks";
        }
        return thrown instanceof HangDetector.Hang
                ? "does not return"
                : "throws " + thrown.getClass().getSimpleName();
    }

    private FormattedValue formatValue(String name, AnnotatedType type, @Nullable Object value) {
        if (value instanceof Long pte) {
            return pte == PteCodec.NONE
                    ? FormattedValue.plain("none")
                    : describePte(pte).between("[", "]");
        }
        if (value instanceof Integer number && number >= 0) {
            return formatNumber(name, type, number);
        }
        if (value instanceof byte[] tags && name.equals(TAGS_OUT)) {
            return FormattedValue.plain(RunLengths.ofTags(tags));
        }
        if (value instanceof byte[] packed && name.equals("packed") && packed.length == (bounds.granules() + 1) / 2) {
            byte[] tags = new byte[bounds.granules()];
            NibbleTags.unpack(packed, tags);
            String text = "tags " + RunLengths.ofTags(tags);
            packedTags.put(ByteBuffer.wrap(packed.clone()), text);
            return FormattedValue.plain(text);
        }
        return FormattedValue.plain(ObjectText.of(value));
    }

    private FormattedValue formatNumber(String name, AnnotatedType type, int number) {
        if (type.isAnnotationPresent(PfnNo.class)) {
            return FormattedValue.ofSymbol("p" + number);
        }
        if (type.isAnnotationPresent(SlotNo.class)) {
            return FormattedValue.ofSymbol("s" + number);
        }
        if (type.isAnnotationPresent(VpnNo.class) || name.equals("va")) {
            return FormattedValue.ofSymbol("v" + number);
        }
        if ((name.equals("mm") || name.equals("child")) && number < bounds.mms()) {
            return FormattedValue.plain(MmId.of(number).symbol());
        }
        if (name.equals("offset")) {
            return FormattedValue.ofSymbol("o" + number);
        }
        return FormattedValue.plain(String.valueOf(number));
    }

    /** The flag "waiting" means that the PTE is inaccessible until storage is reserved for the page's tags. */
    private FormattedValue describePte(long pte) {
        if (PteCodec.isMigration(pte)) {
            return FormattedValue.ofSymbol("p" + PteCodec.migrationPfn(pte)).between("migrating ", "");
        }
        if (PteCodec.isSwap(pte)) {
            // The symbols number the slots of all swap devices in a row.
            int slotsPerDevice = bounds.slots() / bounds.devices();
            int slot = PteCodec.swapType(pte) * slotsPerDevice + PteCodec.swapOffset(pte);
            return FormattedValue.ofSymbol("s" + slot)
                    .between("swap ", PteCodec.swapExclusive(pte) ? " exclusive" : "");
        }
        if (!PteCodec.isMapped(pte)) {
            return FormattedValue.plain("0x" + Long.toHexString(pte));
        }
        FormattedValue page = PteCodec.isZero(pte)
                ? FormattedValue.plain("zero page")
                : FormattedValue.ofSymbol("p" + PteCodec.pfn(pte));
        String flags = ValueText.text(PteCodec.prot(pte))
                + (PteCodec.isTagged(pte) ? " tagged" : "")
                + (PteCodec.isDirty(pte) ? " dirty" : "")
                + (PteCodec.isYoung(pte) ? "" : " old")
                + (PteCodec.isWaiting(pte) ? " waiting" : "")
                + (PteCodec.isCont(pte) ? " PTE_CONT" : "");
        return page.between("", " " + flags);
    }
}
