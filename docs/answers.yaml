# Keywords and answers for bot.py. An empty answer hands the question over to a person.
"person, human, somebody, colleague":
open, opening hours, closed: We are here from Monday to Friday, 9:00 to 17:00.
delivery, shipping, parcel: Parcels take two to three days. The mail that we sent you has the tracking number.
return, refund: You can send anything back within 30 days, and get your money back.
