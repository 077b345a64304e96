from tests.support.teaching.grading_fixtures import command, course, gateway, grade, read, url

__all__ = ["command", "course", "gateway", "grade", "read", "url"]
