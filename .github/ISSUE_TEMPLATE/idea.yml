name: Idea
description: Suggest a feature, or an improvement of the manual.
labels: [enhancement]
body:
  - type: textarea
    attributes:
      label: What are you trying to do?
      description: Say who needs it, and how they manage today.
    validations:
      required: true
  - type: textarea
    attributes:
      label: What would help?
