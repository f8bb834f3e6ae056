package dev.pagetwin.checker.linux.search.state;

import dev.pagetwin.checker.linux.guest.observe.PageReports;
import dev.pagetwin.checker.linux.guest.observe.PageState;
import java.util.List;
import java.util.Locale;

/**
 * What the kernel should report about one page, to confirm that a start state is the intended one. Each claim is a word
 * after {@code shows} in {@code dimensions.txt}.
 */
public record PageClaim(Page page, String property, boolean expected) {
    /** The positions of the pages in an observation; see {@link PageReports#samples}. */
    private static final int HEAD_SAMPLE = 0, MIDDLE_SAMPLE = 1, TAIL_SAMPLE = 2;

    public enum Page {
        HEAD,
        MIDDLE,
        TAIL,
        /** The outermost page of the half that has the value of the halved dimension. */
        HALF,
        /** The outermost page of the other half. */
        REST
    }

    /** Parses a claim such as {@code thp} or {@code !head:present}. */
    static PageClaim parse(String text) {
        boolean negated = text.startsWith("!");
        String[] parts = text.substring(negated ? 1 : 0).split(":", 2);
        Page page = parts.length == 1 ? Page.MIDDLE : Page.valueOf(parts[0].toUpperCase(Locale.ROOT));
        return new PageClaim(page, parts[parts.length - 1], !negated);
    }

    boolean holds(StartState state, List<PageState> observed) {
        int sample = switch (page) {
            case HEAD -> HEAD_SAMPLE;
            case MIDDLE -> MIDDLE_SAMPLE;
            case TAIL -> TAIL_SAMPLE;
            case HALF -> state.usesLowerHalf() ? HEAD_SAMPLE : TAIL_SAMPLE;
            case REST -> state.usesLowerHalf() ? TAIL_SAMPLE : HEAD_SAMPLE;
        };
        return sample < observed.size() && observed.get(sample).has(property) == expected;
    }
}
