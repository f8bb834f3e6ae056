package dev.pagetwin.checker.litmus;

import dev.pagetwin.spec.monitor.ContpteRule;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Computes the size expressions of a litmus test, such as {@code 2*cont-1} or {@code pmd/2}, in pages. {@code cont} is
 * the number of PTEs in a contpte block, and {@code pmd} the number of pages that a PMD maps. Both depend on the page
 * size.
 *
 * @param pageSize in bytes
 */
public record Sizes(int pageSize) {
    /** The page sizes of arm64. */
    static final List<Sizes> ALL = List.of(new Sizes(4 << 10), new Sizes(16 << 10), new Sizes(64 << 10));

    /**
     * Splits a sum into its terms: {@code +2*cont-1} into {@code +2*cont} and {@code -1}. Matches the empty position
     * between an operand and a following sign.
     */
    private static final String BEFORE_TERM = "(?<=\\w)(?=[-+])";

    /** Splits a product before each operator: {@code *3*pmd/2} into {@code *3}, {@code *pmd} and {@code /2}. */
    private static final String BEFORE_FACTOR = "(?=[*/])";

    /** Matches {@code 12}, {@code cont} or {@code -pmd}. */
    private static final String OPERAND = "-?(\\d{1,9}|cont|pmd)";

    /**
     * Matches an innermost pair of brackets, as in {@code 2*(cont-1)}. Group 1 is its content. The lookbehind and the
     * lookahead reject brackets that touch an operand or another pair without an operator, as in {@code 2(cont)}.
     */
    private static final Pattern BRACKETS = Pattern.compile("(?<![\\w)])\\(([\\w+*/-]+)\\)(?![\\w(])");

    /** Operands that are joined by operators, without brackets, such as {@code 2*cont-1}. */
    private static final Pattern EXPRESSION = Pattern.compile(OPERAND + "([-+*/]" + OPERAND + "){0,20}");

    /** Matches each of {@code 1}, {@code cont} and {@code 2*cont} in the list {@code 1,cont..2*cont}. */
    private static final Pattern VALUE_IN_LIST = Pattern.compile("[^,.]+");

    /**
     * Returns the value of an expression: {@code "2*cont"} gives {@code "32"} with 4K pages. Text that is not an
     * expression is returned unchanged.
     *
     * @throws IllegalArgumentException if it divides by 0, or overflows
     */
    String evaluateAsPages(String text) {
        // Replace the brackets by their values, from the inside out.
        String withoutBrackets = text;
        Matcher brackets = BRACKETS.matcher(withoutBrackets);
        while (brackets.find()) {
            withoutBrackets = brackets.replaceAll(found -> evaluateAsPages(String.valueOf(found.group(1))));
            brackets.reset(withoutBrackets);
        }
        if (!EXPRESSION.matcher(withoutBrackets).matches()) {
            return text;
        }
        try {
            int sum = 0;
            // With a leading "+", every term begins with its sign.
            for (String term : ("+" + withoutBrackets).split(BEFORE_TERM)) {
                int product = evaluateProduct(term.substring(1));
                sum = Math.addExact(sum, term.startsWith("-") ? -product : product);
            }
            return Integer.toString(sum);
        } catch (ArithmeticException e) {
            throw new IllegalArgumentException("found " + text + ", expected a size such as 2*cont or pmd/2", e);
        }
    }

    /**
     * Like {@link #evaluateAsPages}, but returns a folio order. An expression with {@code cont} or {@code pmd} is a
     * size, and is converted to its order: {@code cont} gives 4 with 4K pages. A plain number is an order already.
     *
     * @throws IllegalArgumentException if no folio has that size
     */
    String evaluateAsOrder(String text) {
        String value = evaluateAsPages(text);
        boolean namesSize = text.contains("cont") || text.contains("pmd");
        boolean isUnchanged = value.equals(text); // a plain number, or not an expression
        if (isUnchanged || !namesSize) {
            return value;
        }
        int pages = Integer.parseInt(value);
        if (Integer.bitCount(pages) != 1) {
            throw new IllegalArgumentException("found " + text + ", expected the size of a folio, such as 2*cont");
        }
        return Integer.toString(Integer.numberOfTrailingZeros(pages));
    }

    /**
     * Prepares the value of a test's variable for use inside an expression, by putting brackets around it if needed. So
     * {@code 2*$n} with {@code n=cont-1} becomes {@code 2*(cont-1)}.
     */
    static String bracketIfNeeded(String value) {
        return EXPRESSION.matcher(value).matches() && !value.matches(OPERAND) ? "(" + value + ")" : value;
    }

    /** Evaluates the ends of each range in a list. With 4K pages, {@code 1,cont..2*cont} becomes {@code 1,16..32}. */
    String evaluateRangeEnds(String list) {
        return Stream.of(list.split(",", -1))
                .map(part -> part.contains("..") ? evaluateEach(part, this::evaluateAsPages) : part)
                .collect(Collectors.joining(","));
    }

    /**
     * Applies {@link #evaluateAsPages} or {@link #evaluateAsOrder} to each value of a list, and to each end of its
     * ranges.
     */
    static String evaluateEach(String list, UnaryOperator<String> compute) {
        return VALUE_IN_LIST.matcher(list).replaceAll(value -> Matcher.quoteReplacement(compute.apply(value.group())));
    }

    /**
     * Puts a real size into the name of a sysfs counter: with 4K pages, {@code hugepages-cont.X} becomes
     * {@code hugepages-64kB.X}.
     */
    public String resolveCounterName(String name) {
        String resolved = name;
        for (String size : List.of("cont", "pmd")) {
            int kilobytes = pageSize / 1024 * evaluateOperand(size);
            resolved = resolved.replace("-" + size + ".", "-" + kilobytes + "kB.");
        }
        return resolved;
    }

    private int evaluateProduct(String term) {
        int product = 1;
        // With a leading "*", every factor begins with its operator.
        for (String factor : ("*" + term).split(BEFORE_FACTOR)) {
            int operand = evaluateOperand(factor.substring(1));
            product = factor.startsWith("*") ? Math.multiplyExact(product, operand) : product / operand;
        }
        return product;
    }

    private int evaluateOperand(String text) {
        return switch (text) {
            case "cont" -> ContpteRule.blockSize(/* pageBits= */ pageShift(), /* shift= */ pageShift());
            case "pmd" -> pageSize / Long.BYTES; // a page table is one page of 8-byte entries
            default -> text.startsWith("-") ? -evaluateOperand(text.substring(1)) : Integer.parseInt(text);
        };
    }

    private int pageShift() {
        return Integer.numberOfTrailingZeros(pageSize);
    }
}
