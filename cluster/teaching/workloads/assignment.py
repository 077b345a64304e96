"""The assignment of the benchmarks, with hidden tests, and in the exercise a code rule and Checkstyle."""

from __future__ import annotations

import secrets

CONFIGURATION = "google_checks.xml"
TEST_CLASS = "library.LibraryTest"
TEST_FILE = "library/LibraryTest.java"

HIDDEN_TESTS = """title: A library
hidden: [finesStopAtTheMaximum, booksAreSortedByYearThenTitle, returnedBookCanBeLentAgain, searchIgnoresCase]
"""
"""`assignment.yml` without the code rule and Checkstyle."""

SETTINGS = f"""{HIDDEN_TESTS}rules:
  - forbid: [java.util.List.sort, java.util.Collections.sort, java.util.stream.Stream.sorted]
    message: Write the sorting yourself.
style: {{config: {CONFIGURATION}, version: "%s", points: 5, penalty: 0.5}}
"""
"""`assignment.yml`, given the version of Checkstyle."""

TEST_POINTS = 10.0
POINTS = TEST_POINTS + 5
"""A submission passes ten tests, and has no violation of style: `publish` requires that of a solution."""

TESTS = """package library;

import static org.junit.jupiter.api.Assertions.*;

import java.util.List;
import org.junit.jupiter.api.*;

class LibraryTest {
  private final Book emma = new Book("Emma", "Austen", 1815);
  private final Book dracula = new Book("Dracula", "Stoker", 1897);
  private final Book captains = new Book("Captains Courageous", "Kipling", 1897);
  private final Library library = new Library();

  @BeforeEach void addBooks() {
    List.of(dracula, emma, captains).forEach(library::add);
  }

  @Test void bookDescribesItself() {
    assertEquals("Emma by Austen (1815)", emma.toString());
  }

  @Test void bookNeedsTitle() {
    assertThrows(IllegalArgumentException.class, () -> new Book(" ", "Austen", 1815));
  }

  @Test void searchFindsAuthor() {
    assertEquals(List.of(dracula), library.search("Stoker"));
  }

  @Test void lentBookIsNotAvailable() {
    library.lend(emma, 1);
    assertFalse(library.isAvailable(emma));
  }

  @Test void bookIsNotLentTwice() {
    library.lend(emma, 1);
    assertThrows(IllegalStateException.class, () -> library.lend(emma, 2));
  }

  @Test void lateReturnIsFined() {
    library.lend(emma, 1);
    assertEquals(40, library.takeBack(emma, 17));
  }

  @Test void finesStopAtTheMaximum() {
    library.lend(emma, 1);
    assertEquals(500, library.takeBack(emma, 365));
  }

  @Test void booksAreSortedByYearThenTitle() {
    assertEquals(List.of(emma, captains, dracula), library.listByYear());
  }

  @Test void returnedBookCanBeLentAgain() {
    library.lend(emma, 1);
    assertEquals(0, library.takeBack(emma, 2));
    library.lend(emma, 3);
  }

  @Test void searchIgnoresCase() {
    assertEquals(List.of(captains), library.search("COURAGE"));
  }
}
"""

_BOOK = """package library;

/** A book of the library. */
public class Book implements Comparable<Book> {
  private final String title;
  private final String author;
  private final int year;

  /** Creates a book, which needs a title. */
  public Book(String title, String author, int year) {
    if (title.isBlank()) {
      throw new IllegalArgumentException("no title (TAG)");
    }
    this.title = title;
    this.author = author;
    this.year = year;
  }

  /** Returns whether the title or the author contains a text. */
  public boolean mentions(String text) {
    String wanted = text.toLowerCase();
    return title.toLowerCase().contains(wanted) || author.toLowerCase().contains(wanted);
  }

  @Override
  public int compareTo(Book other) {
    return year != other.year ? year - other.year : title.compareTo(other.title);
  }

  @Override
  public String toString() {
    return title + " by " + author + " (" + year + ")";
  }
}
"""

_LIBRARY = """package library;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Lends books, and charges fines in cents. */
public class Library {
  private static final int LOAN_DAYS = 14;
  private static final int DAILY_FINE = 20;
  private static final int MAXIMUM_FINE = 500;

  private final List<Book> books = new ArrayList<>();
  private final Map<Book, Integer> dueDays = new HashMap<>();

  public void add(Book book) {
    books.add(book);
  }

  public boolean isAvailable(Book book) {
    return books.contains(book) && !dueDays.containsKey(book);
  }

  /** Lends a book on a day. */
  public void lend(Book book, int day) {
    if (!isAvailable(book)) {
      throw new IllegalStateException(book + " is not available");
    }
    dueDays.put(book, day + LOAN_DAYS);
  }

  /** Takes a book back on a day, and returns the fine. */
  public int takeBack(Book book, int day) {
    int daysLate = day - dueDays.remove(book);
    if (daysLate <= 0) {
      return 0;
    }
    return Math.min(daysLate * DAILY_FINE, MAXIMUM_FINE);
  }

  /** Returns the books that mention a text. */
  public List<Book> search(String text) {
    List<Book> found = new ArrayList<>();
    for (Book book : books) {
      if (book.mentions(text)) {
        found.add(book);
      }
    }
    return found;
  }

  /** Returns all books, the oldest first. */
  public List<Book> listByYear() {
    List<Book> sorted = new ArrayList<>();
    for (Book book : books) {
      int at = sorted.size();
      while (at > 0 && sorted.get(at - 1).compareTo(book) > 0) {
        at--;
      }
      sorted.add(at, book);
    }
    return sorted;
  }
}
"""


def make_sources() -> dict[str, str]:
    """Return a correct submission. It differs at each call, so no cache helps."""
    return {"library/Book.java": _BOOK.replace("TAG", secrets.token_hex(8)), "library/Library.java": _LIBRARY}


def make_folder(settings: str) -> dict[str, str]:
    """Return the teacher's files, with this `assignment.yml`."""
    solution = {f"solution/{name}": text for name, text in make_sources().items()}
    return {**solution, TEST_FILE: TESTS, "assignment.yml": settings}
