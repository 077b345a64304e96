"""The tests that open a path which a submission can choose."""

import pytest

from cluster.teaching.scoring.tasks.chosen_paths import find_chosen_paths

HELPERS = """static String read(Path file) throws Exception { return Files.readString(file); }
    void check(Map<String, Integer> counts, String wanted, String got) {
        assertEquals(Files.readString(Path.of(wanted)), got); }"""
TEXT = "record Text(String at) { String load() throws Exception { return Files.readString(Path.of(at)); } }"


def find(code, members=""):
    test = f"""import org.junit.jupiter.api.*; class TaxTest {{ {HELPERS} {members}
        @Test @DisplayName("a") void a() throws Exception {{ {code} }} }}"""
    return find_chosen_paths([test, TEXT], {"Tax"})


@pytest.mark.parametrize(
    ("code", "members", "opener"),
    [
        ('Files.readString(Tax.folder().resolve("due.txt"));', "", "a"),
        ('String part = new Tax().name(); new FileReader(part + ".txt");', "", "a"),
        ("Files.lines(Path.of(Tax.FILE_NAME));", "", "a"),
        ("for (File each : Tax.save()) { new Scanner(each); }", "", "a"),
        ("Tax.stream().map(TaxTest::read);", "", "read"),
        ("Tax.save((name, at) -> { read(at); });", "", "read"),
        ("List<Path> all = new ArrayList<>(); Tax.save(all::add); read(all.get(0));", "", "read"),
        ("List<Path> all = new ArrayList<>(); Tax.save(all); read(all.get(0));", "", "read"),
        ('check(null, tax.names()[0], "");', "Tax tax; @BeforeEach void b() { tax = new Tax(); }", "check"),
        ("read(save());", "Path save() { var all = Tax.save(); return all.get(0).get(0); }", "read"),
        ("try (var in = new FileReader(Tax.name())) { }", "", "a"),
        ('new Text("due.txt").load(); Tax.text().load();', "", "load"),
    ],
)
def test_path_from_the_submission_is_found_where_it_is_opened(code, members, opener):
    assert find(code, members) == [opener]


@pytest.mark.parametrize(
    "code",
    [
        'assertEquals(read(Path.of("due.txt")), Tax.of("price.txt"));',
        'String got = Tax.of(70); check(Tax.counts(), "due.txt", got);',
        'Path out = Path.of("out.txt"); new Tax().save(out); read(out);',
        "String got = Tax.of(70); new Scanner(got).nextInt();",
        'read(Path.of(Tax.class.getResource("due.txt").toURI()));',
        "files.forEach(each -> assertEquals(read(each), Tax.of(each)));",
        "Tax tax = Tax.parse(read(file)); tax.read(tax.name());",
        "for (Path each : files) assertEquals(Tax.of(each), read(each));",
        'assertEquals(Tax.of(70), new Text("due.txt").load());',
    ],
)
def test_path_that_the_test_chooses_is_not_reported(code):
    assert find(code) == []
