package dev.pagetwin.checker.litmus;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.List;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LitmusTest {
    static Litmus parse(String text) {
        return Litmus.parse("t", text.replace("; ", "\n"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            forbid r:tag=7 r:tag=0                    | false
            forbid a:present a:!present               | false
            forbid r:tag>15                           | false
            forbid a:mapcount<0                       | false
            forbid r:faults<0                         | false
            require r:tag>3 r:tag<4                   | false
            exists r:result=EINVAL r:result>=0        | false
            forbid a:!dirty=yes,no                    | false
            forbid r:tlbi<r:tlbi                      | false
            forbid r:tlbi<s:tlbi s:tlbi<r:tlbi        | false
            forbid r:tag=s:tag r:!tag=s:tag           | false
            forbid r:tag<s:tag r:tag=15               | false
            forbid n=0 r:tag<$n                       | false
            forbid r:tag<$n                           | true
            forbid r:tag=7 s:tag=0                    | true
            forbid r:tag>3 r:tag<5                    | true
            forbid r:tlbi<s:tlbi s:tlbi<a:tlbi        | true
            forbid r:vmstat.nr_mlock<0                | true
            forbid r:!result=0..8192 r:!result=EINVAL | true
            require a:!order=0..18                    | true
            """)
    void refusesAClaimThatCannotMatch(String claim, boolean canMatch) {
        String test = "for n in 0,1; mmap mte=yes; stg tag=$n; r: ldg; s: ldg; a: observe; " + claim;
        if (canMatch) {
            assertThat(parse(test).claims()).hasSize(1);
        } else {
            assertThatThrownBy(() -> parse(test))
                    .hasMessageContaining("found " + claim + ", expected a claim that can match");
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            setup                                      | t:2:1: found the end of the file
            mmap; mremp                                | t:2:1: found 'mremp', expected a call; did you mean mremap?
            mmap len=2 mte=true                        | t:1:12: found mte=true, expected no, yes
            hibernate                                  | t:1:1: hibernate needs setup ram=large
            any                                        | t:2:1: found the end of the file, expected a call
            mmap; any 0                                | t:2:1: found any 0, expected any alone
            mmap; any 5                                | t:2:1: found any 5, expected at most 1,000,000 cases
            mmap; any; forbid 2:result=0               | t:3:8: found 2:result=0, expected a call other than any
            mmap; setup                                | t:2:1: setup must come once
            mmap len=$n                                | t:1:10: found $n, expected a variable
            for n in 1,2; mmap                         | t:1:5: found n, expected a variable that a call uses
            for n in 4..1; mmap len=$n                 | t:1:10: found 4..1, expected a rising range
            for n in 1 2; mmap len=$n                  | t:1:10: found 1 2, expected values
            for n in; mmap len=$n                      | t:1:9: found the end of the line
            for n in 1..200; for m in 1..200           | t:2:10: found 1..200, expected at most 10,000 cases
            for n in 1,0; mmap len=$n                  | t:2:6: found len=0, expected 1 to 8192 (with n=0)
            setup pages=2; mmap len=4                  | t:2:1: found mmap len=4, expected pages within
            mmap; read mm=B                            | t:2:1: found read mm=B, expected a process that exists
            mmap delay=*                               | t:1:1: found mmap delay=*, expected race=
            mmap race=2 delay=*; load                  | t:1:1: found mmap race=2 delay=*, expected 2 more calls
            mmap race=1; exit                          | t:1:1: found mmap race=1, expected calls that can race
            mmap race=1; observe                       | t:2:1: observe must come before or after
            mmap fail-nth=*; load fail-nth=*           | t:2:6: only one call may have fail-nth=*
            setup origin=30 unchecked=yes; mmap        | t:1:1: origin=30 is too small; write 31 or more
            setup pool=tight; mmap                     | t:1:1: pool=tight needs unchecked=yes
            setup file=text; mmap                      | t:1:1: file=text needs unchecked=yes
            setup file=disk sealed=yes; mmap           | t:1:1: file=disk does not go with sealed=yes
            setup low=yes below=1; mmap                | t:1:1: low=yes does not go with below=1
            setup low=yes; mmap len=33                 | t:1:1: low=yes has room for 32 pages, and the test has 33
            setup pages=4; mmap len=5                  | t:2:1: found mmap len=5, expected pages within
            mmap; hwpoison                             | t:2:1: hwpoison needs setup unchecked=yes
            fork                                       | t:1:1: fork needs child=B
            mmap; load; stg tag=3                      | t:3:1: stg tag=3 needs mte=yes in line 1
            fork child=B; fork child=C; fork child=B   | t:3:1: found fork child=B, expected a call that the specification
            a: mmap; a: load                           | t:2:1: a second call is named a
            mmap; load; forbid 3:data=1                | t:3:8: found 3:data=1, expected one of the calls 1,2
            mmap; load; forbid 2:tag=1                 | t:3:8: found 2:tag=1, expected a fact of load: result, signal, data
            mmap; ldg; forbid 2:tag=16                 | t:3:8: found 2:tag=16, expected tag=0..15
            mmap; forbid 1:result=ENOMEN               | t:2:8: found 1:result=ENOMEN, expected result=
            mmap; observe; forbid 2:ksm                | t:3:8: found 2:ksm, expected a fact of observe
            mmap fail-nth=*; forbid 1:result=ENOMEM    | t:2:8: found 1:result=ENOMEM, expected a fact of a later call
            for n in 1,2; mmap len=$n; forbid n=3 1:result=0 | t:3:8: found n=3, expected values among 1,2
            mmap len=cont/0                            | t:1:6: found cont/0, expected a size
            setup order=cont+1; mmap                   | t:1:7: found cont+1, expected the size of a folio
            mmap len=2; mremap len=2 shrink=2          | t:2:1: found mremap len=2 shrink=2, expected shrink= below
            mmap; show                                 | t:2:5: found the end of the line, expected CALL:FACT
            migrate via=migrate_pages move=exclusive   | t:1:1: found migrate via=migrate_pages move=exclusive, expected via=move_pages
            mmap; show 1:tlbi,                         | t:2:6: found 1:tlbi,, expected a fact of mmap
            mmap; show 1:faults                        | t:2:6: found 1:faults, expected a load or store of the process; vmstat.pgfault
            mmap race=1; load; show 2:tlbi             | t:3:6: found 2:tlbi, expected a call outside the race
            exit; show 1:smaps.Rss                     | t:2:6: found 1:smaps.Rss, expected a call after which
            mmap; forbid 1:tlbi                        | t:2:8: found 1:tlbi, expected tlbi=a number
            mmap; forbid 1:tlbi>1,2                    | t:2:8: found 1:tlbi>1,2, expected one number
            observe; forbid 1:cont>0                   | t:2:8: found 1:cont>0, expected =
            observe; forbid 1:order=1:cont             | t:2:8: found 1:order=1:cont, expected two facts of one kind
            observe; observe len=2; forbid 1:order<2:order | t:3:8: found 1:order<2:order, expected two calls of one type and length
            mmap; require                              | t:2:8: found the end of the line, expected CALL:FACT
            """)
    void errorsGiveLineAndColumn(String text, String message) {
        assertThatThrownBy(() -> parse(text)).isInstanceOf(BadInput.class).hasMessageStartingWith(message);
    }

    @Test
    void moreCallsThanTheExecutorTakesAreAMistake() {
        assertThatThrownBy(() -> parse("mmap" + "; load".repeat(5000)))
                .hasMessage("t:2049:1: found load, expected at most 2,048 calls");
    }

    @Test
    void variablesMultiplyAndTheRangeFitsEachCase() {
        Litmus test =
                parse("# Why?; #; # No question.; for to in 4..6; for n in 1, 2; mmap len=2; mremap len=$n to=$to");
        assertThat(test.question()).isEqualTo("Why?");
        assertThat(test.cases())
                .extracting(testCase -> testCase.program().setup().get(Arg.PAGES))
                .containsExactly(5, 6, 6, 7, 7, 8);
        assertThat(test.describe(test.cases())).isEqualTo("to=4..6 n=1,2");
        assertThat(test.describe(test.cases().subList(1, 6))).isEqualTo("to=4 n=2; to=5,6 n=1,2");
    }

    @Property
    void anyTextIsATestOrBadInput(@ForAll("words") List<String> words) {
        try {
            assertThat(parse(String.join(" ", words)).cases()).isNotEmpty();
        } catch (BadInput e) {
            assertThat(e).hasMessageMatching("t:\\d+:\\d+: .+");
        }
    }

    @Provide
    Arbitrary<List<String>> words() {
        return Arbitraries.of(
                        "; mmap|; load|; exit|; fork child=B|; setup|; for n in|1..2|*|va=$n|$n|race=1|delay=*|kill=yes|mm=B|; a:|; forbid|1:result=0|n=1|; show|1:tlbi<1:tlbi|len=pmd/2|:|=|#"
                                .split("\\|"))
                .list()
                .ofMaxSize(8);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {"1,2,3,0,0,5,6|1..3,0*2,5,6", "1..3,1..3|(1..3)*2", "no,yes,no|no,yes,no", "0,0,0,0|0*4"})
    void listsArePrintedShort(String values, String text) {
        assertThat(Ranges.text(Ranges.expand(values))).isEqualTo(text);
    }

    @ParameterizedTest
    @CsvSource({"4096, 5, 15, 257, 64", "16384, 8, 127, 1025, 2048", "65536, 6, 31, 4097, 2048"})
    void sizesFollowThePageSize(int pageSize, int order, int va, int len, int kilobytes) {
        Litmus test = parse(
                        "for va in cont-1..cont; setup order=2*cont; observe va=$va len=1+pmd/2; require 1:order=2*cont")
                .forPageSize(pageSize);
        Program program = test.cases().get(0).program();
        assertThat(test.cases()).hasSize(2);
        assertThat(program.setup().get(Arg.ORDER)).isEqualTo(order);
        assertThat(program.calls().get(0).va()).isEqualTo(va);
        assertThat(program.calls().get(0).len()).isEqualTo(len);
        assertThat(test.claims().get(0).terms().get(0).valuesFor(test.cases().get(0)))
                .containsExactly("" + order);
        assertThat(new Sizes(pageSize).resolveCounterName("hugepages-cont.swpin"))
                .isEqualTo("hugepages-" + kilobytes + "kB.swpin");
    }

    @ParameterizedTest
    @CsvSource({"$n, 15", "2*$n, 30", "cont-$n, 1", "-$n+pmd, 497", "2*(1+$n), 32", "1-(1-cont), 16"})
    void aVariableIsOneOperandOfASize(String size, int pages) {
        Program program =
                parse("for n in cont-1; mmap va=$n len=" + size).cases().get(0).program();
        assertThat(program.calls().get(0).len()).isEqualTo(pages);
    }

    @Test
    void aTestMayFitOnlySomePageSizes() {
        Litmus test = parse("mmap va=cont-20");
        assertThatThrownBy(() -> test.forPageSize(4096)).hasMessageContaining("found va=-4");
    }

    @Test
    void theCasesOfAnyCountAsOneWhenThePageSizeDoesNotFit() {
        Litmus test = parse("mmap va=cont-20; any");
        assertThat(test.cases()).hasSizeGreaterThan(1);
        assertThat(RunnableCases.of(test, 4096, _ -> null).skipped())
                .singleElement()
                .asString()
                .startsWith("1 case skipped: with 4 KB pages");
    }

    @ParameterizedTest
    @CsvSource({"cont-1..cont, cont, 4096, 16", "cont-1..cont, cont, 16384, 128", "'1,cont', cont, 4096, cont"})
    void aClaimCanBeLimitedByASize(String declared, String limit, int pageSize, String chosen) {
        Litmus test = parse("for n in " + declared + "; mmap len=$n; require n=" + limit + " 1:result=0")
                .forPageSize(pageSize);

        assertThat(test.claims().get(0).selectedValues().get("n")).containsExactly(chosen);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            mmap; any; load                       | mmap; exit
            mmap; any                             | mmap; mremap to=1; read va=1
            mmap; fork child=B; exit; any         | mmap; fork child=B; exit; load mm=B; read mm=B
            mmap; any 2                           | mmap; fork child=B; munmap; read mm=B
            mmap; store data=1; any               | mmap; store data=1; store data=2; read
            mmap; any; madvise.dontneed           | mmap; mlock; madvise.dontneed error=EINVAL; read
            setup order=2; mmap len=4; any        | mmap len=4; mremap len=4 to=5; read va=5 len=4
            mmap off=2 map=shared; any            | mmap off=2 map=shared; punch off=2; read
            mmap; load race=1 delay=*; any        | mmap; load race=1 delay=1; swapoff; read
            """)
    void anyGivesDefinedProgramsThatReadAllPagesBack(String test, String expected) {
        List<Program> programs =
                parse(test).cases().stream().map(Litmus.Case::program).toList();
        assertThat(programs)
                .allMatch(program -> program.equals(program.withoutUndefinedCalls()))
                .extracting(Program::calls)
                .contains(Program.parse("setup; " + expected).calls());
    }

    @Test
    void theAmountOfAReclaimIsNoRange() {
        for (String setup : List.of("setup pages=4", "setup low=yes")) {
            Litmus.Case testCase =
                    parse(setup + "; mmap len=4; reclaim len=256").cases().get(0);
            assertThat(testCase.program().setup().get(Arg.PAGES)).isEqualTo(4);
            assertThat(testCase.program().withoutUndefinedCalls()).isEqualTo(testCase.program());
        }
    }

    @Test
    void anyMakesNoUndefinedCallEvenInAnUncheckedTest() {
        assertThat(parse("setup unchecked=yes; mmap; any").cases())
                .flatExtracting(testCase -> testCase.anyChoice().chosenCalls())
                .extracting(Call::type)
                .contains(CallType.MUNMAP)
                .doesNotContain(CallType.HWPOISON);
    }
}
