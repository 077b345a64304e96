"""`LearningPlatform` responds mostly as Moodle does. These differ from it as the platforms' sources say."""

import json
from collections import defaultdict
from datetime import datetime

from tests.support.network.lti_platform import LearningPlatform


def parse_time(text):
    return datetime.fromisoformat(text).timestamp()


class Moodle(LearningPlatform):
    """A grade by hand is an override, which hides later scores until a teacher removes it."""

    def __init__(self, *arguments, **keywords):
        super().__init__(*arguments, **keywords)
        self._hidden = {}

    def grade_by_hand(self, exercise, user, points):
        """Override the grade, or with None remove the override."""
        cell = self.locate_line_item(exercise), user
        if points is None:
            self.scores.append(self._hidden.pop(cell))
            return
        own = [each for each in self.scores if (each["lineItem"], each["userId"]) == cell]
        self._hidden.setdefault(cell, own[-1] if own else {"lineItem": cell[0], "userId": user})
        super().grade_by_hand(exercise, user, points)

    def _store(self, line_item, score):
        response = super()._store(line_item, score)
        if response[0] == 204 and (line_item, score["userId"]) in self._hidden:
            self._hidden[line_item, score["userId"]] = self.scores.pop()
        return response


class Canvas(LearningPlatform):
    """After `scores_controller.rb`.

    Attributes:
        submissions: by user, the time of each submission that Canvas has recorded.
        attempts_max: the assignment's limit of submissions.
        dropped: the users who have left the course.
    """

    def __init__(self, *arguments, **keywords):
        super().__init__(*arguments, **keywords)
        self.submissions, self.attempts_max, self.dropped = defaultdict(list), None, set()

    def _stamp_correction(self, line_item, user):
        """A grade by hand has a time only if it creates the result (`submission.rb`, `lti/result.rb`)."""
        return self._latest.get((line_item, user), self.now())

    def _reject_token(self):
        return self._refuse(401, "unauthorized", "Invalid access token")

    def _list_results(self, line_item, user, headers):
        """Results have the scale of the last score (`results_serializer.rb`)."""
        status, body = super()._list_results(line_item, user, headers)
        own = [each for each in self.scores if (each["lineItem"], each["userId"]) == (line_item, user)]
        if status != 200 or not own or "scoreGiven" not in own[-1]:
            return status, body
        result = {
            "userId": user,
            "resultScore": own[-1]["scoreGiven"],
            "resultMaximum": own[-1]["scoreMaximum"],
        }
        return 200, json.dumps([] if user in self.dropped else [result]).encode()

    def _store(self, line_item, score):
        user, stamp = score["userId"], parse_time(score["timestamp"])
        is_new = score.get("https://canvas.instructure.com/lti/submission", {}).get("new_submission", True)
        if user in self.dropped:
            return self._refuse(422, "unprocessable_entity", "This user is not a student of the course")
        if stamp < self._latest.get((line_item, user), 0):
            return self._refuse(400, "bad_request", "The result has a later timestamp")
        if is_new and len(self.submissions[user]) == self.attempts_max:
            return self._refuse(422, "unprocessable_entity", "No attempts are left")
        if is_new and score["activityProgress"] != "Initialized":
            submitted = score.get("submission", {}).get("submittedAt")
            self.submissions[user].append(parse_time(submitted) if submitted else self.now())
        self._accept(line_item, score, stamp)
        return 200, b'{"resultUrl": ""}'

    def _refuse(self, status, kind, message):
        return status, json.dumps({"errors": {"type": kind, "message": message}}).encode()


class Sakai(LearningPlatform):
    """After `LTI13Servlet.java`: it compares no timestamps, and a restart invalidates its tokens.

    Attributes:
        rejection: the status for such a token; 400 in older versions.
    """

    rejection = 403

    def _reject_token(self):
        return self.rejection, b'{"error": "signature_error"}'

    def _store(self, line_item, score):
        self._accept(line_item, score, parse_time(score["timestamp"]))
        return 200, b""


class OpenEdx(LearningPlatform):
    """After `LtiAgsScoreSerializer`: a timestamp must be later than the stored one."""

    def _store(self, line_item, score):
        stamp = parse_time(score["timestamp"])
        if stamp <= self._latest.get((line_item, score["userId"]), 0):
            return 400, b'{"timestamp": ["This timestamp is not later than the stored one"]}'
        self._accept(line_item, score, stamp)
        return 201, b"{}"
