package dev.pagetwin.checker.litmus;

import dev.pagetwin.spec.monitor.ContpteRule;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Computes sizes such as {@code 2*cont-1} or {@code pmd/2}, in pages. {@code cont} is a contpte block. {@code pageSize}
 * is in bytes.
 */
public record Sizes(int pageSize) {
    /** The page sizes of arm64. */
    static final List<Sizes> ALL = List.of(new Sizes(4 << 10), new Sizes(16 << 10), new Sizes(64 << 10));

    private static final Pattern VALUE_IN_LIST = Pattern.compile("[^,.]+");

    /**
     * {@code 2*cont} gives 32 with 4K pages. Text that is not an expression is returned unchanged.
     *
     * @throws IllegalArgumentException if it divides by 0, or overflows
     */
    String evaluateAsPages(String text) {
        return new Calculator(pagesInContpteBlock(), pagesInPmd()).evaluate(text);
    }

    /**
     * A size becomes its folio order: {@code cont} gives 4 with 4K pages. A plain number is an order already.
     *
     * @throws IllegalArgumentException if no folio has that size
     */
    String evaluateAsOrder(String text) {
        String value = evaluateAsPages(text);
        if (!text.contains("cont") && !text.contains("pmd")) {
            return value;
        }
        boolean isExpression = !value.equals(text); // a word such as "control" is not
        if (!isExpression) {
            return text;
        }
        int pages = Integer.parseInt(value);
        if (Integer.bitCount(pages) != 1) {
            throw new IllegalArgumentException("found " + text + ", expected the size of a folio, such as 2*cont");
        }
        return Integer.toString(Integer.numberOfTrailingZeros(pages));
    }

    /** For example, {@code 2*$n} with {@code n=cont-1} must become {@code 2*(cont-1)}. */
    static String bracketIfNeeded(String value) {
        boolean hasOperators = Calculator.EXPRESSION.matcher(value).matches() && !value.matches(Calculator.OPERAND);
        return hasOperators ? "(" + value + ")" : value;
    }

    /** With 4K pages, {@code pmd,cont..2*cont} becomes {@code pmd,16..32}. */
    String evaluateRangeEnds(String list) {
        return Stream.of(list.split(",", -1))
                .map(part -> part.contains("..") ? evaluateEach(part, this::evaluateAsPages) : part)
                .collect(Collectors.joining(","));
    }

    /** With {@link #evaluateAsPages} and 4K pages, {@code pmd,cont..2*cont} becomes {@code 512,16..32}. */
    static String evaluateEach(String list, UnaryOperator<String> compute) {
        return VALUE_IN_LIST.matcher(list).replaceAll(value -> Matcher.quoteReplacement(compute.apply(value.group())));
    }

    /**
     * Puts a real size into the name of a sysfs counter: with 4K pages, {@code hugepages-cont.X} becomes
     * {@code hugepages-64kB.X}.
     */
    public String resolveCounterName(String name) {
        int pageKilobytes = pageSize / 1024;
        return name.replace("-cont.", "-" + pageKilobytes * pagesInContpteBlock() + "kB.")
                .replace("-pmd.", "-" + pageKilobytes * pagesInPmd() + "kB.");
    }

    private int pagesInContpteBlock() {
        int pageBits = Integer.numberOfTrailingZeros(pageSize);
        int bitsMappedByOnePte = pageBits; // selects blocks of PTEs, as opposed to blocks of PMDs
        return ContpteRule.blockSize(pageBits, bitsMappedByOnePte);
    }

    private int pagesInPmd() {
        return pageSize / Long.BYTES; // a page table is one page of 8-byte entries
    }

    private record Calculator(int cont, int pmd) {
        static final String OPERAND = "-?(\\d{1,9}|cont|pmd)";

        static final Pattern EXPRESSION = Pattern.compile(OPERAND + "([-+*/]" + OPERAND + "){0,20}");

        /**
         * Captures the content of the brackets in {@code 2*(cont-1)}, but not in {@code 2(cont)}, which lacks an
         * operator.
         */
        static final Pattern INNERMOST_BRACKETS = Pattern.compile("(?<![\\w)])\\(([\\w+*/-]+)\\)(?![\\w(])");

        String evaluate(String text) {
            String withoutBrackets = text;
            while (INNERMOST_BRACKETS.matcher(withoutBrackets).find()) {
                withoutBrackets = evaluateInnermostBrackets(withoutBrackets);
            }
            if (!EXPRESSION.matcher(withoutBrackets).matches()) {
                return text;
            }
            try {
                return Integer.toString(evaluateSum(withoutBrackets));
            } catch (ArithmeticException e) {
                throw new IllegalArgumentException("found " + text + ", expected a size such as 2*cont or pmd/2", e);
            }
        }

        private String evaluateInnermostBrackets(String text) {
            return INNERMOST_BRACKETS.matcher(text).replaceAll(found -> evaluate(String.valueOf(found.group(1))));
        }

        private int evaluateSum(String text) {
            // Cut before each sign that follows an operand: "2*cont-1" gives "+2*cont" and "-1".
            String[] signedTerms = ("+" + text).split("(?<=\\w)(?=[-+])");
            int sum = 0;
            for (String term : signedTerms) {
                int product = evaluateProduct(term.substring(1));
                sum = Math.addExact(sum, term.startsWith("-") ? -product : product);
            }
            return sum;
        }

        private int evaluateProduct(String text) {
            // Cut before each operator: "3*pmd/2" gives "*3", "*pmd" and "/2".
            String[] factors = ("*" + text).split("(?=[*/])");
            int product = 1;
            for (String factor : factors) {
                int operand = evaluateOperand(factor.substring(1));
                product = factor.startsWith("*") ? Math.multiplyExact(product, operand) : product / operand;
            }
            return product;
        }

        private int evaluateOperand(String text) {
            return switch (text) {
                case "cont" -> cont;
                case "pmd" -> pmd;
                default -> text.startsWith("-") ? -evaluateOperand(text.substring(1)) : Integer.parseInt(text);
            };
        }
    }
}
