"""Labels in the full export."""

from zmqchat.store.declarations import Dataset, FeatureData, same_names
from zmqchat.store.models import LabelTable, TopicLabelTable

DATA = FeatureData(
    datasets=[
        Dataset("topic-labels", TopicLabelTable, same_names("topic", "label"), after="waits"),
        Dataset("labels", LabelTable, same_names("id", "name", "colour"), after="topics"),
    ]
)
