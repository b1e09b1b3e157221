package io.matriarch.core.settings;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SizeTextTest {
  @ParameterizedTest
  @CsvSource({
    "0, 0 bytes",
    "1023, 1023 bytes",
    "1024, 1 kB",
    "10485759, 10239 kB",
    "10485760, 10 MB",
    "1048576000, 1.0 GB",
    "1610612736, 1.5 GB",
    "42949672960, 40 GB",
    "9223372036854775807, 8388608 TB"
  })
  void theUnitKeepsTheNumberShort(long bytes, String text) {
    assertThat(ValueText.size(bytes)).isEqualTo(text);
  }
}
