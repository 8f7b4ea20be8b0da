"""Consul's interface tells a body that is too large from one that is not JSON."""

import unittest

from support.services import ServiceTest


class BodyLimitTest(ServiceTest):
    def test_a_large_registration_and_a_malformed_one_get_different_answers(self):
        self.start_replicas()
        for body, status, sentence in ((b'{"Name": "' + b"x" * 600_000 + b'"}', 413, "the limit is 524288"),
                                       (b'{"Name": "web",\n "Port": ?}', 400, "at line 2, column 10")):
            answer = self.agent.put("service/register", body, status=status)
            self.assertIn(sentence, answer)


if __name__ == "__main__":
    unittest.main()
