package dev.pagetwin.checker.cli.site;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.cex.Counterexample;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PropertyExamplesTest {
    private static final PropertyExamples EXAMPLES = new PropertyExamples();

    /** Each of these properties is also broken by a bug that has little to do with its sentence. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            NoLeakedTagStorage       | saved tags
            NoLostTags               | save
            TeardownFreesAll         | munmap leaks the slot
            ProgramReadsItsData      | copies tags but not data
            FolioPtesAgeTogether     | access flag
            AddressSpaceIsWellFormed | leaves both VMAs
            TagBlockHoldsTagsOrData  | reserved while it holds data
            TagStateIsWellFormed     | marked as having tag storage
            """)
    void theExampleIsOfTheFailureThatTheSentenceDescribes(String property, String failure) {
        Counterexample cex = EXAMPLES.ofProperty(property).cex();

        assertThat(cex.divergence().broken()).contains(property);
        assertThat(cex.title()).contains(failure);
    }
}
