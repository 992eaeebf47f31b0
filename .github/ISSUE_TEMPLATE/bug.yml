name: Bug
description: Something does not work as the manual says.
labels: [bug]
body:
  - type: markdown
    attributes:
      value: >-
        Issues are public: leave out secrets, sign-in links and your customers' data.
        Report a vulnerability privately, on this repository's Security page.
  - type: textarea
    attributes:
      label: What happened?
      description: List your steps, the result, and what you expected instead.
    validations:
      required: true
  - type: input
    attributes:
      label: Version
      description: The output of `zmqchat --version`.
    validations:
      required: true
  - type: input
    attributes:
      label: Installation
      description: The system, the number of nodes, the database, and any proxy or browser involved.
  - type: textarea
    attributes:
      label: Diagnosis
      description: >-
        Paste the output of `zmqchat doctor`, or attach the file from `zmqchat bundle`.
        Read it first, since it names your servers.
